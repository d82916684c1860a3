@echo off
rem SPDX-License-Identifier: GPL-2.0-or-later
rem Installs the prebuilt Kafka plugin and its profile for the current user. With --remove, uninstalls the plugin.
rem Paths are always quoted and never used in blocks, because they may contain ampersands and parentheses.
setlocal DisableDelayedExpansion
set "series=@SERIES@"
set "archive=%~dp0"
set "config=%APPDATA%\Wireshark"
if defined WIRESHARK_APPDATA set "config=%WIRESHARK_APPDATA%"
if defined WIRESHARK_CONFIG_DIR set "config=%WIRESHARK_CONFIG_DIR%"
set "plugins=%config%\plugins\%series%"
set "profile=%config%\profiles\Kafka"
rem This file shows that the plugin files are this installer's, so that it may replace and delete them.
set "marker=%plugins%\wireshark-kafka.txt"
set "output=%TEMP%\wireshark-kafka-%RANDOM%.txt"
set "status=1"

set "message=Your personal plugin folder has a Kafka plugin that this script did not install. Nothing was changed."
if not exist "%marker%" if exist "%plugins%\epan\kafka.dll" goto end
if not exist "%marker%" if exist "%plugins%\wiretap\kafka_segment.dll" goto end

if "%~1"=="--remove" goto remove
set "message=Usage: install.cmd [--remove]"
if not "%~1"=="" goto end

set "message=Extract the whole archive first, then run install.cmd from the extracted folder."
if not exist "%archive%plugins\%series%\epan\kafka.dll" goto end

if not defined TSHARK for %%f in (tshark.exe) do set "TSHARK=%%~$PATH:f"
if not defined TSHARK set "TSHARK=%ProgramW6432%\Wireshark\tshark.exe"
set "TSHARK=%TSHARK:"=%"
set "message=Wireshark was not found. Install Wireshark %series% with TShark, or set TSHARK to the path of tshark.exe."
if not exist "%TSHARK%" goto end

rem The first line has the form "TShark (Wireshark) 4.6.0".
"%TSHARK%" --version >"%output%"
set "found="
for /f "usebackq tokens=1,3,4 delims=. " %%a in ("%output%") do if "%%a"=="TShark" set "found=%%b.%%c"
if not defined found goto end
set "message=This archive is for Wireshark %series%, but yours is version %found%. Use an archive for %found%."
if not "%found%"=="%series%" goto end

set "message=The files could not be copied. Close Wireshark and try again."
if not exist "%plugins%" mkdir "%plugins%"
echo Installed by install.cmd of the Kafka plugin.>"%marker%"
xcopy "%archive%plugins\%series%" "%plugins%" /e /i /q /y >nul
if errorlevel 1 goto end

"%TSHARK%" -G plugins >"%output%"
set "loaded="
for /f "usebackq" %%a in ("%output%") do if "%%a"=="kafka.dll" set "loaded=yes"
set "message=Wireshark could not load the plugin, so it was removed. The plugin requires the x64 build of Wireshark."
if not defined loaded goto delete

set "message=The plugin is installed, but its profile could not be copied."
if not exist "%profile%" xcopy "%archive%profile\Kafka" "%profile%" /e /i /q >nul
if not exist "%profile%" goto end
echo Installed the Kafka plugin in "%plugins%"
echo To add kafka-pcap, see README.txt.
set "message=Restart Wireshark, open sample.pcapng and select Kafka under Edit, Configuration Profiles."
set "status=0"
goto end

:remove
set "message=Removed the Kafka plugin. Its profile no longer works: delete it in Wireshark under Edit, Configuration Profiles."
set "status=0"

:delete
del "%plugins%\epan\kafka.dll" "%plugins%\wiretap\kafka_segment.dll" >nul 2>nul
if exist "%plugins%\epan\kafka.dll" goto locked
if exist "%plugins%\wiretap\kafka_segment.dll" goto locked
if exist "%marker%" del "%marker%"
goto end

:locked
set "message=The plugin could not be removed. Close Wireshark and run uninstall.cmd."
set "status=1"

:end
if exist "%output%" del "%output%"
echo %message%
rem Keep the window open after a double-click.
if not defined CI pause
exit /b %status%

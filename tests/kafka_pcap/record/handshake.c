/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Performs a TLS 1.3 handshake with itself. It is built as a program and as a library. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include <openssl/ssl.h>

int handshake(const char *certificate);

#ifdef OWN_ALLOCATOR
static void *allocate(size_t size, const char *file, int line)
{
    (void)file, (void)line;
    return malloc(size);
}
#endif

/* Prints the client random in hexadecimal. Returns 0 on success. */
int handshake(const char *certificate)
{
#ifdef OWN_ALLOCATOR
    if (!CRYPTO_set_mem_functions(allocate, NULL, NULL)) {
        return 3;
    }
#endif
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    BIO *client_end, *server_end;
    unsigned char random[SSL3_RANDOM_SIZE];

    SSL_CTX_use_certificate_chain_file(context, certificate);
    SSL_CTX_use_PrivateKey_file(context, certificate, SSL_FILETYPE_PEM);
    SSL *client = SSL_new(context), *server = SSL_new(context);
    BIO_new_bio_pair(&client_end, 0, &server_end, 0);
    SSL_set_bio(client, client_end, client_end);
    SSL_set_bio(server, server_end, server_end);
    for (int i = 0; i < 3; i++) {
        SSL_connect(client);
        SSL_accept(server);
    }
    int status = SSL_is_init_finished(client) && SSL_is_init_finished(server) ? 0 : 1;
    SSL_get_client_random(client, random, sizeof random);
    for (size_t i = 0; i < sizeof random; i++) {
        printf("%02x", random[i]);
    }
    printf("\n");
    SSL_free(client);
    SSL_free(server);
    SSL_CTX_free(context);
    return status;
}

int main(int argc, char **argv)
{
    return errno == 0 && argc == 2 ? handshake(argv[1]) : 2;
}

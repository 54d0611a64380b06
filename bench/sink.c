/*
 * SMTP receiver for measurements, with STARTTLS, which smtp-sink lacks. It uses one thread and epoll, like client.c.
 *
 * sink [-w MILLISECONDS] PORT CERTIFICATE KEY COUNTERS
 *   -w N      answers the final dot after N milliseconds
 *   COUNTERS  file that always has the present values of struct counters
 * Listens on 127.0.0.1 until SIGTERM. Recipients that begin with "later" get 451.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define END "\r\n.\r\n"
#define END_BYTES 5

struct counters {
  uint64_t messages;
  uint64_t protected; /* Messages that came over TLS and have a DKIM signature. */
  uint64_t connections;
  uint64_t deferrals;
};

struct session {
  int fd, in_bytes, has_recipient, in_content, is_signed;
  SSL *tls;
  double due;           /* Time of the reply to the final dot; 0 if none is waiting. */
  struct session *next; /* Next session that waits for such a reply. */
  char in[32768];
};

static struct counters *counters;
static SSL_CTX *context;
static double delay;
static struct session *first_waiting, *last_waiting;

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec * 1e-9;
}

static void fail(const char *what) {
  fprintf(stderr, "sink: %s: %s\n", what, strerror(errno));
  exit(1);
}

/* Replies are much smaller than the send buffer. After an error, the next read ends the session. */
static void reply(struct session *s, const char *text) {
  if ((s->tls ? SSL_write(s->tls, text, strlen(text)) : write(s->fd, text, strlen(text))) <= 0) {
    shutdown(s->fd, SHUT_RDWR);
  }
}

static void accept_message(struct session *s) {
  counters->protected += s->tls && s->is_signed;
  counters->messages++;
  reply(s, "250 2.0.0 Ok\r\n");
}

static void command(struct session *s, const char *line) {
  if (!strncasecmp(line, "EHLO", 4)) {
    reply(s, s->tls ? "250-sink.example\r\n250-PIPELINING\r\n250 8BITMIME\r\n"
                    : "250-sink.example\r\n250-PIPELINING\r\n250-STARTTLS\r\n250 8BITMIME\r\n");
  } else if (!strncasecmp(line, "STARTTLS", 8) && !s->tls) {
    reply(s, "220 2.0.0 Ready\r\n");
    s->tls = SSL_new(context);
    SSL_set_fd(s->tls, s->fd);
    SSL_set_accept_state(s->tls);
  } else if (!strncasecmp(line, "RCPT TO:<later", 14)) {
    counters->deferrals++;
    reply(s, "451 4.2.2 Mailbox is full\r\n");
  } else if (!strncasecmp(line, "DATA", 4)) {
    s->in_content = s->has_recipient;
    s->is_signed = 0;
    reply(s, s->in_content ? "354 Go\r\n" : "554 5.5.1 No valid recipients\r\n");
  } else if (!strncasecmp(line, "QUIT", 4)) {
    reply(s, "221 2.0.0 Bye\r\n");
    shutdown(s->fd, SHUT_WR);
  } else {
    s->has_recipient = !strncasecmp(line, "RCPT", 4);
    reply(s, "250 2.0.0 Ok\r\n");
  }
}

static void on_final_dot(struct session *s) {
  s->in_content = 0;
  if (delay == 0) {
    accept_message(s);
    return;
  }
  s->due = now() + delay;
  s->next = NULL;
  *(first_waiting ? &last_waiting->next : &first_waiting) = s;
  last_waiting = s;
}

/* Handles the buffered input, and keeps an incomplete line or the bytes with which the final dot can begin. */
static void consume(struct session *s) {
  char *at = s->in, *end = s->in + s->in_bytes, *found;
  while (s->due == 0) {
    if (s->in_content) {
      s->is_signed = s->is_signed || memmem(at, end - at, "DKIM-Signature:", 15);
      if (!(found = memmem(at, end - at, END, END_BYTES))) {
        at = end - at >= END_BYTES ? end - END_BYTES + 1 : at;
        break;
      }
      at = found + END_BYTES;
      on_final_dot(s);
    } else if ((found = memchr(at, '\n', end - at))) {
      *found = 0;
      command(s, at);
      at = found + 1;
    } else {
      break;
    }
  }
  s->in_bytes = end - at;
  memmove(s->in, at, s->in_bytes);
}

static void close_session(struct session *s) {
  close(s->fd);
  s->fd = -1;
  SSL_free(s->tls);
  if (s->due == 0) {
    free(s);
  }
}

static void readable(struct session *s) {
  do {
    int room = sizeof s->in - s->in_bytes;
    int got = s->tls ? SSL_read(s->tls, s->in + s->in_bytes, room) : read(s->fd, s->in + s->in_bytes, room);
    if (got <= 0) {
      if (s->tls ? SSL_get_error(s->tls, got) != SSL_ERROR_WANT_READ : got == 0 || errno != EAGAIN) {
        close_session(s);
      }
      return;
    }
    s->in_bytes += got;
    consume(s);
  } while (s->tls && SSL_has_pending(s->tls));
}

/* Sends the delayed replies that are due. Returns the milliseconds until the next one; -1 if there is none. */
static int answer_waiting(void) {
  while (first_waiting && first_waiting->due <= now()) {
    struct session *s = first_waiting;
    first_waiting = s->next;
    s->due = 0;
    if (s->fd < 0) {
      free(s);
    } else {
      accept_message(s);
      consume(s);
    }
  }
  return first_waiting ? 1 + abs((int)((first_waiting->due - now()) * 1000)) : -1;
}

static void open_session(int poller, int listener) {
  int on = 1, fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
  struct session *s = calloc(1, sizeof *s);
  struct epoll_event event = {.events = EPOLLIN, .data.ptr = s};
  if (fd < 0 || !s || epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event) < 0) {
    fail("cannot accept a connection");
  }
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  s->fd = fd;
  counters->connections++;
  reply(s, "220 sink.example ESMTP\r\n");
}

int main(int count, char **arguments) {
  int option, file, on = 1, poller = epoll_create1(0), listener = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {.sin_family = AF_INET};
  struct epoll_event events[256], listening = {.events = EPOLLIN};
  while ((option = getopt(count, arguments, "w:")) == 'w') {
    delay = atoi(optarg) / 1000.0;
  }
  if (option != -1 || count - optind != 4) {
    fprintf(stderr, "usage: sink [-w MILLISECONDS] PORT CERTIFICATE KEY COUNTERS\n");
    return 2;
  }
  arguments += optind;
  signal(SIGPIPE, SIG_IGN);
  context = SSL_CTX_new(TLS_server_method());
  SSL_CTX_set_read_ahead(context, 1);
  if (SSL_CTX_use_certificate_chain_file(context, arguments[1]) != 1
      || SSL_CTX_use_PrivateKey_file(context, arguments[2], SSL_FILETYPE_PEM) != 1) {
    fail("cannot read the certificate or its key");
  }
  if ((file = open(arguments[3], O_RDWR | O_CREAT | O_TRUNC, 0600)) < 0 || ftruncate(file, sizeof *counters) < 0
      || (counters = mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)) == MAP_FAILED) {
    fail(arguments[3]);
  }
  address.sin_port = htons(atoi(arguments[0]));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(listener, 2000) < 0
      || epoll_ctl(poller, EPOLL_CTL_ADD, listener, &listening) < 0) {
    fail("cannot listen");
  }
  for (;;) {
    int ready = epoll_wait(poller, events, 256, answer_waiting());
    for (int i = 0; i < ready; i++) {
      if (events[i].data.ptr) {
        readable(events[i].data.ptr);
      } else {
        open_session(poller, listener);
      }
    }
  }
}

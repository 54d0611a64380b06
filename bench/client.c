/*
 * SMTP client for measurements. It submits messages over several sessions, one after another on each, and measures the time
 * from the last byte of each message to its 250. It uses one thread and epoll, because the relay runs on the same machine and
 * needs the CPU. smtp-source can neither measure single messages nor use different recipient domains.
 *
 * client [-s SESSIONS] [-m MESSAGES] [-l BYTES] [-d DOMAINS] [-f FIRST] [-r RECIPIENTS] [-t TO] [-c FILE] [-R RATE] [-T] [-p] [-o FILE] PORT...
 *   -m 0     runs until SIGTERM; each session completes its message
 *   -d N     recipients at N domains in turn, d0.example to d(N-1).example, the first message at domain FIRST modulo N
 *   -r N     recipients of each message with -d, 1 to 1000
 *   -t TO    recipient without -d
 *   -c FILE  instead of -l: sends the messages of this file in turn. Each one ends with the final dot and a NUL. The client adds
 *            To and Message-ID, and replaces the first ten characters # with the number of the message, counted from FIRST
 *   -R RATE  begins this many messages per second, on the idle sessions in turn; otherwise, no session is ever idle
 *   -T       uses STARTTLS, without checking the certificate
 *   -p       MAIL, RCPT and DATA in one packet, if the server offers PIPELINING
 *   -o FILE  writes a line for each message: microseconds from the final dot to the 250
 * The ports are ports of 127.0.0.1; the sessions are distributed over them. The output is one line: messages, seconds, CPU
 * seconds. Exits with 1 after the first unexpected reply or event.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RECIPIENTS_MAX 1000
#define CORPUS_MAX 10000
#define NUMBER "##########"

enum state { BANNER, EHLO, STARTTLS, HANDSHAKE, MAIL, RCPT, DATA, CONTENT, QUIT, ENDED };
static const char *const NAMES[] = {"the banner", "EHLO", "STARTTLS", "the TLS handshake", "MAIL", "RCPT", "DATA", "the content",
                                    "QUIT", "nothing"};

struct session {
  int fd, port, pipelining, in_bytes, idle;
  int recipients;     /* RCPT commands without a reply. */
  long message;
  enum state state;
  SSL *tls;
  char *content;
  long content_bytes;
  long to_send;       /* Bytes of content not yet written. */
  double dot;
  char in[8192];
};

static long messages = 1000, begun, done, first, domains, samples_max;
static int size = 2048, pipeline, recipients = 1, running;
static const char *recipient = "reader@dest.example";
static char *content;
static long content_bytes;
static const char *corpus[CORPUS_MAX + 1]; /* Messages of -c, followed by the end of the last one. */
static int corpus_messages;
static SSL_CTX *context;
static double start, rate;
static unsigned *samples;
static volatile sig_atomic_t ending;

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec * 1e-9;
}

static void end(int signal) {
  (void)signal;
  ending = 1;
}

static void fail(struct session *s, const char *what, const char *detail) {
  fprintf(stderr, "client: port %d, waiting for the reply to %s: %s %s\n", s->port, NAMES[s->state], what, detail);
  exit(1);
}

static void make_content(void) {
  content = malloc(size + 512);
  content_bytes = sprintf(content, "From: <bench@sender.example>\r\nTo: <%s>\r\nDate: Thu, 1 Jan 2026 00:00:00 +0000\r\n"
                          "Message-Id: <%d@client.example>\r\nSubject: measured\r\n\r\n", recipient, getpid());
  while (content_bytes < size) {
    long line = size - content_bytes > 78 ? 76 : size - content_bytes;
    memset(content + content_bytes, 'x', line);
    content_bytes += line;
    content_bytes += sprintf(content + content_bytes, "\r\n");
  }
  content_bytes += sprintf(content + content_bytes, ".\r\n");
}

static void read_corpus(const char *file) {
  struct stat status;
  int fd = open(file, O_RDONLY);
  const char *at = fd < 0 || fstat(fd, &status) < 0 ? MAP_FAILED : mmap(NULL, status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
  if (at == MAP_FAILED) {
    perror(file);
    exit(1);
  }
  for (corpus[0] = at; at < corpus[0] + status.st_size && corpus_messages < CORPUS_MAX; corpus[++corpus_messages] = at) {
    at += strlen(at) + 1;
  }
}

/* Converts the result of SSL_read or SSL_write to that of read or write. */
static ssize_t tls_result(struct session *s, int result) {
  if (result > 0) {
    return result;
  }
  int error = SSL_get_error(s->tls, result);
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EPROTO;
  return -1;
}

static ssize_t transmit(struct session *s, const char *data, size_t bytes) {
  return s->tls ? tls_result(s, SSL_write(s->tls, data, bytes)) : write(s->fd, data, bytes);
}

static ssize_t receive(struct session *s, char *data, size_t bytes) {
  return s->tls ? tls_result(s, SSL_read(s->tls, data, bytes)) : read(s->fd, data, bytes);
}

/* Commands are much smaller than the empty send buffer, so they are sent completely. */
static void send_text(struct session *s, const char *text, size_t bytes) {
  if (transmit(s, text, bytes) != (ssize_t)bytes) {
    fail(s, "cannot write:", strerror(errno));
  }
}

static void watch(int poller, struct session *s, int operation, unsigned events) {
  struct epoll_event event = {.events = events, .data.ptr = s};
  if (epoll_ctl(poller, operation, s->fd, &event) < 0) {
    fail(s, "epoll_ctl:", strerror(errno));
  }
}

/* Writes the RCPT command of the recipient that is next. Returns its length. */
static int rcpt(struct session *s, char *text) {
  long number = first + s->message * recipients + recipients - s->recipients;
  return domains ? sprintf(text, "RCPT TO:<reader@d%ld.example>\r\n", number % domains)
                 : sprintf(text, "RCPT TO:<%s>\r\n", recipient);
}

static void choose_content(struct session *s) {
  if (!corpus_messages) {
    s->content = content;
    s->content_bytes = content_bytes;
    return;
  }
  long number = first + s->message;
  const char *const *message = &corpus[number % corpus_messages];
  long bytes = message[1] - message[0] - 1;
  char digits[24], *mark;
  if (!(s->content = realloc(s->content, bytes + 512))) {
    fail(s, "out of memory", "");
  }
  s->content_bytes = domains ? sprintf(s->content, "To: <reader@d%ld.example>\r\n", number % domains)
                             : sprintf(s->content, "To: <%s>\r\n", recipient);
  s->content_bytes += sprintf(s->content + s->content_bytes, "Message-ID: <%ld.%d@client.example>\r\n", number, getpid());
  memcpy(s->content + s->content_bytes, *message, bytes);
  s->content_bytes += bytes;
  if ((mark = memmem(s->content, s->content_bytes, NUMBER, strlen(NUMBER)))) {
    sprintf(digits, "%010ld", number);
    memcpy(mark, digits, strlen(NUMBER));
  }
}

static void greet(struct session *s) {
  s->state = EHLO;
  send_text(s, "EHLO client.example\r\n", 21);
}

/* The messages of a client's handshake fit into the empty send buffer, so it only waits for input. */
static void continue_handshake(struct session *s) {
  if (tls_result(s, SSL_connect(s->tls)) > 0) {
    greet(s);
  } else if (errno != EAGAIN) {
    fail(s, "the handshake failed", "");
  }
}

static int all_begun(void) {
  return ending || (messages > 0 && begun >= messages);
}

static void next_message(struct session *s) {
  static char text[RECIPIENTS_MAX * 64];
  int bytes;
  if (all_begun()) {
    s->state = QUIT;
    send_text(s, "QUIT\r\n", 6);
    return;
  }
  s->state = MAIL;
  bytes = sprintf(text, "MAIL FROM:<bench@sender.example>\r\n");
  s->message = begun++;
  s->recipients = recipients;
  if (s->pipelining) {
    for (; s->recipients > 0; s->recipients--) {
      bytes += rcpt(s, text + bytes);
    }
    s->recipients = recipients;
    bytes += sprintf(text + bytes, "DATA\r\n");
  }
  send_text(s, text, bytes);
}

static void on_ready(struct session *s) {
  s->idle = rate > 0;
  if (!s->idle) {
    next_message(s);
  }
}

/* Begins the messages that are due on idle sessions. Returns the milliseconds until the next one is due, or -1 if no session is idle. */
static int begin_due_messages(struct session *all, int sessions) {
  static int turn;
  for (int i = 0; i < sessions; i++, turn = (turn + 1) % sessions) {
    if (all[turn].idle) {
      double early = start + begun / rate - now();
      if (early > 0 && !all_begun()) {
        return early * 1000 + 1;
      }
      all[turn].idle = 0;
      next_message(&all[turn]);
    }
  }
  return -1;
}

static void send_content(int poller, struct session *s) {
  while (s->to_send > 0) {
    s->dot = now();
    ssize_t sent = transmit(s, s->content + s->content_bytes - s->to_send, s->to_send);
    if (sent < 0) {
      if (errno != EAGAIN) {
        fail(s, "cannot write:", strerror(errno));
      }
      watch(poller, s, EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT);
      return;
    }
    s->to_send -= sent;
  }
}

static void record(double seconds) {
  if (done == samples_max) {
    samples_max = samples_max ? 2 * samples_max : 4096;
    samples = realloc(samples, samples_max * sizeof *samples);
    if (!samples) {
      fprintf(stderr, "client: out of memory\n");
      exit(1);
    }
  }
  samples[done++] = (unsigned)(seconds * 1e6);
}

/* Handles a complete reply. line is its last line, terminated by 0. */
static void reply(int poller, struct session *s, const char *line, int offers_pipelining) {
  static const char EXPECTED[] = {'2', '2', '2', 0, '2', '2', '3', '2', '2'};
  char text[256];
  if (line[0] != EXPECTED[s->state]) {
    fail(s, "got:", line);
  }
  switch (s->state) {
    case BANNER:
      greet(s);
      break;
    case EHLO:
      if (context && !s->tls) {
        s->state = STARTTLS;
        send_text(s, "STARTTLS\r\n", 10);
        break;
      }
      s->pipelining = pipeline && offers_pipelining;
      on_ready(s);
      break;
    case STARTTLS:
      s->state = HANDSHAKE;
      s->tls = SSL_new(context);
      SSL_set_fd(s->tls, s->fd);
      continue_handshake(s);
      break;
    case MAIL:
      s->state = RCPT;
      if (!s->pipelining) {
        send_text(s, text, rcpt(s, text));
      }
      break;
    case RCPT:
      s->recipients--;
      if (s->recipients == 0) {
        s->state = DATA;
      }
      if (!s->pipelining) {
        send_text(s, text, s->recipients > 0 ? rcpt(s, text) : sprintf(text, "DATA\r\n"));
      }
      break;
    case DATA:
      s->state = CONTENT;
      choose_content(s);
      s->to_send = s->content_bytes;
      send_content(poller, s);
      break;
    case CONTENT:
      record(now() - s->dot);
      on_ready(s);
      break;
    default:
      s->state = ENDED;
      close(s->fd);
      running--;
  }
}

static void readable(int poller, struct session *s) {
  if (s->state == HANDSHAKE) {
    continue_handshake(s);
    return;
  }
  ssize_t got = receive(s, s->in + s->in_bytes, sizeof s->in - s->in_bytes - 1);
  char *line = s->in, *newline;
  int offers = 0;
  if (got <= 0) {
    if (got < 0 && errno == EAGAIN) {
      return;
    }
    fail(s, "connection closed", got < 0 ? strerror(errno) : "");
  }
  s->in_bytes += got;
  s->in[s->in_bytes] = 0;
  /* A reply with several lines stays in the buffer until its last line has arrived. */
  for (char *at = s->in; s->state != ENDED && (newline = strchr(at, '\n')); at = newline + 1) {
    *newline = 0;
    offers |= strncasecmp(at + (strlen(at) > 3 ? 4 : 0), "PIPELINING", 10) == 0;
    if (strlen(at) < 4 || at[3] != '-') {
      reply(poller, s, at, offers);
      line = newline + 1;
      offers = 0;
    } else {
      *newline = '\n';
    }
  }
  s->in_bytes -= line - s->in;
  memmove(s->in, line, s->in_bytes);
}

static void open_session(int poller, struct session *s, int port) {
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
  int on = 1;
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  s->port = port;
  s->fd = socket(AF_INET, SOCK_STREAM, 0);
  if (s->fd < 0 || connect(s->fd, (struct sockaddr *)&to, sizeof to) < 0) {
    fail(s, "cannot connect:", strerror(errno));
  }
  setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  fcntl(s->fd, F_SETFL, O_NONBLOCK);
  watch(poller, s, EPOLL_CTL_ADD, EPOLLIN);
  running++;
}

int main(int count, char **arguments) {
  int option, sessions = 1, poller = epoll_create1(0);
  const char *file = NULL;
  struct epoll_event events[256];
  struct rusage used;
  while ((option = getopt(count, arguments, "s:m:l:d:f:r:t:c:R:Tpo:")) != -1) {
    switch (option) {
      case 's': sessions = atoi(optarg); break;
      case 'm': messages = atol(optarg); break;
      case 'l': size = atoi(optarg); break;
      case 'd': domains = atol(optarg); break;
      case 'f': first = atol(optarg); break;
      case 'r': recipients = atoi(optarg); break;
      case 't': recipient = optarg; break;
      case 'c': read_corpus(optarg); break;
      case 'R': rate = atof(optarg); break;
      case 'T': context = SSL_CTX_new(TLS_client_method()); break;
      case 'p': pipeline = 1; break;
      case 'o': file = optarg; break;
      default: return 2;
    }
  }
  if (optind >= count || sessions < 1 || strlen(recipient) > 200) {
    fprintf(stderr, "client: needs a port, at least one session, and a recipient of at most 200 characters\n");
    return 2;
  }
  if (recipients < 1 || recipients > (domains ? RECIPIENTS_MAX : 1)) {
    fprintf(stderr, "client: -r is a number from 1 to %d, and above 1 it needs -d\n", RECIPIENTS_MAX);
    return 2;
  }
  signal(SIGTERM, end);
  signal(SIGPIPE, SIG_IGN);
  make_content();
  start = now();
  struct session *all = calloc(sessions, sizeof *all);
  for (int i = 0; i < sessions; i++) {
    open_session(poller, &all[i], atoi(arguments[optind + i % (count - optind)]));
  }
  while (running > 0) {
    int ready = epoll_wait(poller, events, 256, rate > 0 ? begin_due_messages(all, sessions) : -1);
    for (int i = 0; i < ready; i++) {
      struct session *s = events[i].data.ptr;
      if (events[i].events & EPOLLOUT) {
        watch(poller, s, EPOLL_CTL_MOD, EPOLLIN);
        send_content(poller, s);
      }
      if (events[i].events & ~EPOLLOUT) {
        readable(poller, s);
      }
    }
  }
  getrusage(RUSAGE_SELF, &used);
  printf("%ld %.6f %.6f\n", done, now() - start, used.ru_utime.tv_sec + used.ru_stime.tv_sec
         + (used.ru_utime.tv_usec + used.ru_stime.tv_usec) * 1e-6);
  if (file) {
    FILE *out = fopen(file, "w");
    if (!out) {
      perror(file);
      return 1;
    }
    for (long i = 0; i < done; i++) {
      fprintf(out, "%u\n", samples[i]);
    }
    return fclose(out) != 0;
  }
  return 0;
}

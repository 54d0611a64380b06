package io.mailraft.ops.command;

import com.google.protobuf.MessageOrBuilder;
import io.grpc.MethodDescriptor;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.WhoAmIRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.AdminRefusedException;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/**
 * Base of the commands that call the admin API. A subclass is one command, or a group whose methods
 * are commands. Each command gets the {@link ServerOptions}. The first call opens the connection,
 * and the end of the command closes it.
 */
public abstract class AdminCommand extends BaseCommand {
  private static final String SERVER = "server";

  /** Adds the options that select a node to all commands of this kind, from this one down. */
  public static void addServerOptions(CommandLine command) {
    Object definition = command.getCommand();
    boolean callsNode =
        definition instanceof Method method
            ? AdminCommand.class.isAssignableFrom(method.getDeclaringClass())
            : definition instanceof AdminCommand && command.getSubcommands().isEmpty();
    if (callsNode) {
      command.addMixin(SERVER, new ServerOptions(command));
    }
    command.getSubcommands().values().forEach(AdminCommand::addServerOptions);
  }

  /** Runs the selected command of any kind, closes its connection, and returns its exit status. */
  public static int execute(ParseResult parsed) {
    try {
      return new RunLast().execute(parsed);
    } finally {
      server(parsed).ifPresent(ServerOptions::close);
    }
  }

  private static Optional<ServerOptions> server(ParseResult parsed) {
    CommandSpec selected = parsed.asCommandLineList().getLast().getCommandSpec();
    return Optional.ofNullable(selected.mixins().get(SERVER))
        .map(mixin -> (ServerOptions) mixin.userObject());
  }

  private ServerOptions server() {
    return server(commandLine().getParseResult()).orElseThrow();
  }

  /** Returns the client of the selected node, for streams and for calls with another timeout. */
  public final AdminClient client() {
    return server().client();
  }

  /** Closes the connection. The next call finds the node and its token again. */
  public final void disconnect() {
    server().disconnect();
  }

  /** Returns the settings file that the options name. */
  public final Optional<Path> settingsFile() {
    return server().settingsFile();
  }

  /** Returns the value of {@code --timeout}. */
  public final Duration timeout() {
    return server().timeout();
  }

  /** Returns whether the output is JSON. */
  public final boolean json() {
    return server().json();
  }

  /**
   * Refuses {@code --output json}, for a command that has only text.
   *
   * @throws picocli.CommandLine.ParameterException if JSON was requested
   */
  public final void refuseJson() {
    if (json()) {
      throw invalid("this command has no output in JSON; use its exit status");
    }
  }

  /**
   * Calls a method, like {@code ClusterGrpc.getStatusMethod()}.
   *
   * @throws AdminException if the node cannot be reached or rejects the request; a command that
   *     does not catch it ends with its message and the fitting exit status
   */
  public final <Q, R> R rpc(MethodDescriptor<Q, R> method, Q request) throws AdminException {
    return client().call(method, request, timeout());
  }

  /**
   * Refuses a node whose program would ignore a field of a request, or lacks its method.
   *
   * @param level format level of the release that has added the field or method
   * @param consequence what an older node would do, like {@code would share the domain}
   */
  public final void requireNode(int level, String consequence) throws AdminException {
    if (rpc(AccountsGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance()).getFormatLevel()
        < level) {
      throw AdminRefusedException.olderNode(consequence);
    }
  }

  /** Prints a response as JSON if that was requested, and otherwise as text. */
  public final void output(MessageOrBuilder response, Consumer<PrintWriter> text) {
    if (json()) {
      out().println(ConsoleText.json(response));
    } else {
      text.accept(out());
    }
  }

  /** Prints what a change has caused to standard error. */
  public final void notices(List<String> notices) {
    out().flush();
    notices.forEach(notice -> err().println(ConsoleText.printable(notice)));
  }
}

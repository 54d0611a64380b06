package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.AddSuppressionsResponse;
import io.mailraft.api.admin.ExportSuppressionsResponse;
import io.mailraft.api.admin.ListSuppressionsRequest;
import io.mailraft.api.admin.ListSuppressionsResponse;
import io.mailraft.api.admin.RemoveSuppressionsRequest;
import io.mailraft.api.admin.RemoveSuppressionsResponse;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuppressionProblem;
import io.mailraft.api.admin.SuppressionsGrpc;
import io.mailraft.api.suppression.SuppressionCsvWriter;
import io.mailraft.config.address.MailDomain;
import io.mailraft.policy.suppression.SuppressionAccounts;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.policy.suppression.UnknownAccounts;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** gRPC service for the suppression list. */
public final class SuppressionService extends SuppressionsGrpc.SuppressionsImplBase {
  private static final int PAGE_DEFAULT = 1_000;

  private final SuppressionList list;
  private final SuppressionAccounts accounts;

  public SuppressionService(SuppressionList list, SuppressionAccounts accounts) {
    this.accounts = accounts;
    this.list = list;
  }

  @Override
  public void add(
      AddSuppressionsRequest request, StreamObserver<AddSuppressionsResponse> observer) {
    respond(
        observer,
        () -> {
          SuppressionList.Changed changed =
              change(
                  request.getEntriesList(),
                  true,
                  request.getImported() ? list::importLines : list::add);
          return AddSuppressionsResponse.newBuilder()
              .setAdded(changed.count())
              .setKept(changed.kept())
              .addAllProblems(problems(changed.problems()))
              .build();
        });
  }

  @Override
  public void remove(
      RemoveSuppressionsRequest request, StreamObserver<RemoveSuppressionsResponse> observer) {
    respond(observer, () -> removal(change(request.getEntriesList(), false, list::remove)));
  }

  @Override
  public void undoImport(
      RemoveSuppressionsRequest request, StreamObserver<RemoveSuppressionsResponse> observer) {
    respond(observer, () -> removal(change(request.getEntriesList(), false, list::undoImport)));
  }

  private static RemoveSuppressionsResponse removal(SuppressionList.Changed changed) {
    return RemoveSuppressionsResponse.newBuilder()
        .setRemoved(changed.count())
        .setKept(changed.kept())
        .addAllProblems(problems(changed.problems()))
        .build();
  }

  /** Change of entries that have the ids of their accounts. */
  private interface Change {
    SuppressionList.Changed apply(List<Suppression> entries, SuppressionList.Author author)
        throws QueueException;
  }

  /** Changes the entries of known accounts. The others are problems. */
  private SuppressionList.Changed change(List<Suppression> requested, boolean adds, Change change)
      throws QueueException {
    UnknownAccounts unknown = accounts.unknown(list, adds);
    Map<Integer, String> problems = new TreeMap<>();
    List<Suppression> known = new ArrayList<>();
    List<Integer> positions = new ArrayList<>();
    List<Suppression> entries = checked(requested);
    for (int i = 0; i < entries.size(); i++) {
      String account = entries.get(i).getAccount();
      Optional<String> problem = unknown.problem(account);
      if (problem.isPresent()) {
        problems.put(i, problem.get());
      } else {
        known.add(entries.get(i).toBuilder().setAccount(accounts.id(account)).build());
        positions.add(i);
      }
    }
    SuppressionList.Changed changed = change.apply(known, author());
    changed.problems().forEach((index, text) -> problems.put(positions.get(index), text));
    return new SuppressionList.Changed(changed.count(), changed.kept(), problems);
  }

  private SuppressionList.Author author() {
    Caller caller = Caller.current();
    return caller.adminPort() ? SuppressionList.Author.CLIENT : accounts.author(caller.name());
  }

  /** Checks the number of entries. If the caller has an account, it becomes their source. */
  private static List<Suppression> checked(List<Suppression> entries) {
    if (entries.size() > SuppressionList.PAGE_MAX) {
      throw new IllegalArgumentException(
          "a request can have " + SuppressionList.PAGE_MAX + " entries");
    }
    Caller caller = Caller.current();
    return caller.adminPort()
        ? entries
        : entries.stream()
            .map(entry -> entry.toBuilder().setSource("account " + caller.name()).build())
            .toList();
  }

  private static List<SuppressionProblem> problems(Map<Integer, String> problems) {
    return problems.entrySet().stream()
        .map(problem ->
            SuppressionProblem.newBuilder()
                .setIndex(problem.getKey())
                .setText(problem.getValue())
                .build())
        .toList();
  }

  @Override
  public void list(
      ListSuppressionsRequest request, StreamObserver<ListSuppressionsResponse> observer) {
    respond(observer, () -> list(request));
  }

  @Override
  public void export(
      ListSuppressionsRequest request, StreamObserver<ExportSuppressionsResponse> observer) {
    respond(
        observer,
        () -> {
          ListSuppressionsResponse page = list(request);
          return ExportSuppressionsResponse.newBuilder()
              .setHeader(SuppressionCsvWriter.HEADER)
              .addAllLines(page.getEntriesList().stream().map(SuppressionCsvWriter::line).toList())
              .setNext(page.getNext())
              .build();
        });
  }

  private ListSuppressionsResponse list(ListSuppressionsRequest request) {
    ListSuppressionsResponse.Builder response = ListSuppressionsResponse.newBuilder();
    if (request.getAddress().isEmpty()) {
      // Only the first page, because a removal can follow each page of an export.
      boolean isOfAccount = request.getOfAccount() || !request.getAccount().isEmpty();
      if (isOfAccount && request.getCursor().isEmpty()) {
        accounts
            .unknown(list, false)
            .refusal(request.getAccount())
            .ifPresent(text -> {
              throw new NoSuchElementException(text);
            });
      }
      int limit =
          Math.clamp(
              request.getLimit() == 0 ? PAGE_DEFAULT : request.getLimit(),
              1,
              SuppressionList.PAGE_MAX);
      Optional<String> account =
          isOfAccount ? Optional.of(accounts.id(request.getAccount())) : Optional.empty();
      SuppressionList.Page page =
          request.getDomain().isEmpty()
              ? list.list(account, request.getCursor(), limit)
              : list.list(account, isOfDomain(request.getDomain()), request.getCursor(), limit);
      page.entries().forEach(entry -> response.addEntries(accounts.shown(entry)));
      response.setNext(page.next());
    } else {
      list.covering(request.getAddress())
          .orElseThrow(() -> new IllegalArgumentException("neither an address nor a domain"))
          .forEach(entry -> response.addEntries(accounts.shown(entry)));
    }
    return response.build();
  }

  private static Predicate<SuppressionEntry> isOfDomain(String text) {
    String domain =
        MailDomain.ofInput(text)
            .filter(name -> name.indexOf('.') > 0)
            .orElseThrow(
                () -> new IllegalArgumentException("domain: expected one like example.com"));
    return entry -> entry.domain().equals(domain);
  }
}

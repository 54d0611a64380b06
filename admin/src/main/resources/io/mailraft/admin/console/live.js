// Loading of the shown data, and its updates by server-sent events. Without them, the console repeats the calls.
// Answers can arrive in any order, so each function here drops those that are outdated.
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError, get } from "./api.js";

const POLL_MILLIS = 5000;
const RETRY_MILLIS = 30000;

/** Listeners by the path of their call. */
const watched = new Map();
const stateListeners = new Set();
let state = "connecting";
let source;
let connectTimer;
let pollTimer;
let retryTimer;

function setState(value) {
  state = value;
  stateListeners.forEach((listener) => listener(value));
}

function publish(path, result) {
  watched.get(path)?.forEach((listener) => listener(result));
}

function disconnect() {
  clearTimeout(connectTimer);
  clearInterval(pollTimer);
  clearTimeout(retryTimer);
  source?.close();
  source = undefined;
}

function connect() {
  disconnect();
  if (watched.size === 0 || document.hidden) {
    return;
  }
  const query = new URLSearchParams([...watched.keys()].map((path) => ["call", path]));
  source = new EventSource("/v1/admin/live?" + query);
  source.onopen = () => setState("live");
  source.onmessage = (event) => {
    const { call, status, response } = JSON.parse(event.data);
    publish(call, status === 200 ? { data: response } : { error: new ApiError(status, response) });
  };
  source.onerror = () => {
    if (source?.readyState === EventSource.CLOSED) {
      // The node has no such call, or is stopping.
      setState("polling");
      poll();
      pollTimer = setInterval(poll, POLL_MILLIS);
      retryTimer = setTimeout(connect, RETRY_MILLIS);
    } else {
      setState("connecting");
    }
  };
}

function poll() {
  const failed = source;
  for (const path of watched.keys()) {
    get(path).then(
      (data) => source === failed && publish(path, { data }),
      (error) => source === failed && publish(path, { error }),
    );
  }
}

/** Connects again after all components of a page have changed what they watch. */
function reconnect() {
  clearTimeout(connectTimer);
  connectTimer = setTimeout(connect, 20);
}

// Hidden pages need no updates, and a browser opens only six connections to a node.
document.addEventListener("visibilitychange", reconnect);

function watch(path, listener) {
  if (!watched.has(path)) {
    watched.set(path, new Set());
  }
  watched.get(path).add(listener);
  // A stream sends only changes after its start, so each listener needs a new one.
  reconnect();
  return () => {
    const listeners = watched.get(path);
    listeners.delete(listener);
    if (listeners.size === 0) {
      watched.delete(path);
      reconnect();
    }
  };
}

/** Returns "live", "polling" or "connecting". */
export function useLiveState() {
  const [value, setValue] = useState(state);
  useEffect(() => {
    stateListeners.add(setValue);
    return () => stateListeners.delete(setValue);
  }, []);
  return value;
}

/**
 * Returns the response of a call as `data`, or its `error`, and a function to repeat the call. After a failed update, both are
 * present. While the path changes, `data` is that of the previous path, and `loading` is true.
 *
 * @param path undefined: no call
 * @param live whether updates are shown
 */
export function useCall(path, live = false) {
  const [result, setResult] = useState({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    if (path === undefined) {
      return undefined;
    }
    let current = true;
    const show = (update) => {
      if (current) {
        setResult((last) => (update.error && last.path === path ? { ...last, error: update.error } : { ...update, path }));
      }
    };
    // The stream does not repeat an update, so a late answer must not replace it.
    let updated = false;
    const showUpdate = (update) => {
      updated = true;
      show(update);
    };
    get(path).then(
      (data) => updated || show({ data }),
      (error) => updated || show({ error }),
    );
    const stop = live ? watch(path, showUpdate) : () => {};
    return () => {
      current = false;
      stop();
    };
  }, [path, live, round]);
  return { ...result, loading: result.path !== path, reload: () => setRound((last) => last + 1) };
}

/**
 * Loads a list page by page. Returns its `rows` so far, the cursor `next` if there are more, `loading`, an `error`, and the functions
 * `more` and `reload`. The rows stay while it loads again.
 *
 * @param key text that identifies the list; another one starts at the first page
 * @param loadPage gets a cursor, which is empty for the first page, and returns a promise of `rows` and `next`
 */
export function usePages(key, loadPage) {
  const [list, setList] = useState({ rows: [], loading: true });
  const loads = useRef(0);
  // An action can end after the key has changed, and then call the `reload` of an earlier rendering.
  const newest = useRef();
  newest.current = loadPage;
  const load = async (cursor, before) => {
    const number = ++loads.current;
    setList((last) => ({ ...last, loading: true }));
    const loaded = await newest.current(cursor).then(
      ({ rows, next }) => ({ rows: [...before, ...rows], next }),
      (error) => ({ rows: before, error }),
    );
    if (number === loads.current) {
      setList(loaded);
    }
  };
  const reload = () => load("", []);
  useEffect(() => void reload(), [key]);
  return { ...list, more: () => load(list.next, list.rows), reload };
}

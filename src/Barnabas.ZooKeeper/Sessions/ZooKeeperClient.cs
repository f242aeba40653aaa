using Barnabas.Network.Brokers;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Sessions;

/// <summary>
/// One session with ZooKeeper. It starts to connect when it is created, and moves from server to server until it is disposed or the session
/// has expired. Requests are pipelined and take effect in the order of the calls. Thread-safe.
/// </summary>
internal sealed class ZooKeeperClient : IAsyncDisposable
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);

    private readonly ZooKeeperClientOptions _options;
    private readonly (string Host, int Port)[] _servers;
    private readonly CancellationTokenSource _stopped = new();
    private readonly Completion<bool> _connected;
    private readonly Completion<KeeperState> _ended;
    private readonly Task _running;

    // Owned by the loop.
    private readonly ClientWatches _watches = new();
    private readonly List<Operation> _credentials = [];
    private long _seenZxid;
    private long _heardAt;
    private long? _lastFrameAt;

    // Guarded by the lock. While there is a channel, every call has been sent; while there is none, no call has.
    private readonly Lock _lock = new();
    private readonly LinkedList<Call> _calls = new();
    private FrameChannel? _channel;
    private int _xid;

    public ZooKeeperClient(ZooKeeperClientOptions options)
    {
        _options = options;
        _servers = [.. options.Connect.Servers];
        options.Random?.Shuffle(_servers);
        _connected = new(options.Threads);
        _ended = new(options.Threads);
        Session = options.Resume;
        _running = options.Threads.Run(RunAsync);
    }

    /// <summary>Its id is 0 until the first connection.</summary>
    public Session Session { get; private set; }

    public string Chroot => _options.Connect.Chroot;

    public KeeperState State { get; private set; }

    /// <summary>Which server failed last and how, for messages.</summary>
    public string? LastFailure { get; private set; }

    /// <summary>Completes at the first connection, or with false if the client stops without one.</summary>
    public Task<bool> Connected => _connected.Task;

    /// <summary>Completes with the final state.</summary>
    public Task<KeeperState> Ended => _ended.Task;

    private bool IsOver => State is not (KeeperState.Disconnected or KeeperState.SyncConnected);

    private Reply Failure => new(!IsOver ? KeeperError.ConnectionLoss : State == KeeperState.AuthFailed ? KeeperError.AuthFailed : KeeperError.SessionExpired);

    /// <summary>
    /// Never throws and never sends a request twice. The outcome is <see cref="KeeperError.ConnectionLoss"/> if the connection breaks first, or if there is
    /// none and trying every server once yields none. Connection attempts back off, so a caller may retry immediately.
    /// </summary>
    public Task<Reply> SendAsync(Operation operation)
    {
        if (operation.PathError is not null || operation.Parts.Any(part => part.PathError is not null))
        {
            return Task.FromResult(new Reply(KeeperError.BadArguments));
        }

        operation = _options.Connect.ToServer(operation);
        lock (_lock)
        {
            if (IsOver)
            {
                return Task.FromResult(Failure);
            }

            _xid = (_xid % int.MaxValue) + 1;
            var call = new Call(operation.Code == OpCode.Auth ? Xids.Auth : _xid, operation, new(_options.Threads));
            _calls.AddLast(call);
            _channel?.Send(OperationCodec.ToFrame(call.Xid, operation));
            return call.Reply.Task;
        }
    }

    /// <summary>Drops the connection. The session continues with the next server.</summary>
    public void Reconnect() => _channel?.Dispose();

    /// <summary>Stops as a killed process would: the session and its ephemeral znodes stay until the timeout.</summary>
    public async Task AbandonAsync()
    {
        await _options.Threads.CancelAsync(_stopped).ConfigureAwait(false);
        await _options.Threads.Share(_running).ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
    }

    /// <summary>Closes the session, which deletes its ephemeral znodes. If no server responds, the session is left to expire.</summary>
    public async ValueTask DisposeAsync()
    {
        if (State == KeeperState.SyncConnected)
        {
            Task closed = SendAsync(new(OpCode.CloseSession));
            await closed.WaitAsync(CloseTimeout, _options.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await AbandonAsync().ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        KeeperState? end = null;
        try
        {
            for (int next = 0, failures = 0; !_stopped.IsCancellationRequested; next = (next + 1) % _servers.Length)
            {
                end = await TryServerAsync(_servers[next].Host, _servers[next].Port).ConfigureAwait(false);
                if (end is not null || _stopped.IsCancellationRequested)
                {
                    break;
                }

                failures = State == KeeperState.SyncConnected ? 0 : failures + 1;
                if (failures <= _servers.Length)
                {
                    _options.Logger.NotConnected(LastFailure!);
                }

                if (failures % _servers.Length == 0)
                {
                    // Every server has had its chance first, because the time may have passed while this process was paused.
                    if (failures > 0 && _options.ExpiresWhenUnreachable && _options.Time.MonotonicMs - _lastFrameAt >= Session.TimeoutMs * 4L / 3)
                    {
                        end = KeeperState.Expired;
                        break;
                    }

                    Disconnect(KeeperState.Disconnected);
                    var backoff = TimeSpan.FromMilliseconds(10 + (50 * Math.Min(failures / _servers.Length, 10)));
                    await _options.Threads.Delay(backoff, _options.Time, _stopped.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        catch (Exception defect)
        {
            _options.Logger.SessionBroke(defect, Session.Id);
            _ended.Fail(defect);
        }

        Disconnect(end ?? KeeperState.Closed);
        _connected.Complete(false);
        _ended.Complete(State);
    }

    /// <summary>Uses one connection for as long as it lasts. Returns the final state, or null if the session may continue.</summary>
    private async Task<KeeperState?> TryServerAsync(string host, int port)
    {
        TimeSpan timeout = Session.Id == 0 ? _options.SessionTimeout : TimeSpan.FromMilliseconds(Session.TimeoutMs);
        using var silence = new CancellationTokenSource(timeout / _servers.Length, _options.Time);
        using CancellationTokenRegistration stop = _stopped.Token.Register(silence.Cancel);
        try
        {
            using FrameChannel channel = await FrameChannel.OpenAsync(_options.Dial, _options.Security.Tls, host, port, _options.Threads, silence.Token).ConfigureAwait(false);
            using CancellationTokenRegistration drop = silence.Token.Register(channel.Dispose);
            if (await HandshakeAsync(channel).ConfigureAwait(false) is { } refusal)
            {
                LastFailure = $"{host}:{port}: {(refusal == KeeperState.Expired ? "The session has expired." : "The login failed: check the user name and the password.")}";
                return refusal;
            }

            _options.Logger.Connected(Session.Id, host, port, Session.TimeoutMs);
            return await ServeAsync(channel, silence).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!FrameChannel.IsLoss(e))
            {
                _options.Logger.ConnectionBroke(e, host, port);
            }

            LastFailure = $"{host}:{port}: {(silence.IsCancellationRequested ? "The server did not respond in time." : e.Message)}";
            return null;
        }
    }

    /// <summary>Opens or resumes the session and logs in. Returns the final state if the server refuses.</summary>
    private async Task<KeeperState?> HandshakeAsync(FrameChannel channel)
    {
        channel.Send(new ConnectRequest(_seenZxid, (int)_options.SessionTimeout.TotalMilliseconds, Session.Id, Session.Password).ToFrame());
        var granted = Session.Read(await channel.ReceiveAsync(_options.MaxReplyBytes).ConfigureAwait(false));
        if (granted.TimeoutMs <= 0)
        {
            return KeeperState.Expired;
        }

        (Session, _lastFrameAt) = (granted, _options.Time.MonotonicMs);
        bool isAccepted = _options.Security.Login is not { } login || await DigestMd5.LogInAsync(login, AskAsync).ConfigureAwait(false);
        foreach (Operation credential in _credentials)
        {
            isAccepted = isAccepted && (await AskAsync(credential).ConfigureAwait(false)).IsOk;
        }

        return isAccepted ? null : KeeperState.AuthFailed;

        async Task<Reply> AskAsync(Operation operation)
        {
            channel.Send(OperationCodec.ToFrame(operation.Code == OpCode.Auth ? Xids.Auth : 0, operation));
            JuteReader frame = await channel.ReceiveAsync(_options.MaxReplyBytes).ConfigureAwait(false);
            (_, _, KeeperError error) = ReadHeader(frame);
            return error == KeeperError.Ok ? ReplyCodec.Read(operation.Code, frame) : new(error);
        }
    }

    private async Task<KeeperState> ServeAsync(FrameChannel channel, CancellationTokenSource silence)
    {
        var beat = TimeSpan.FromMilliseconds(Math.Max(Session.TimeoutMs / 6, 1));
        using ITimer pings = _options.Time.CreateTimer(_ => PingIfIdle(channel, beat), null, beat, beat);
        Adopt(channel);
        while (true)
        {
            // Giving up after two thirds of the timeout leaves a third to find another server.
            silence.CancelAfter(beat * 4);
            if (OnFrame(await channel.ReceiveAsync(_options.MaxReplyBytes).ConfigureAwait(false)) is { } end)
            {
                return end;
            }
        }
    }

    private void PingIfIdle(FrameChannel channel, TimeSpan beat)
    {
        if (_options.Time.MonotonicMs - Volatile.Read(ref _heardAt) >= beat.TotalMilliseconds / 2)
        {
            channel.Send(OperationCodec.ToFrame(Xids.Ping, new(OpCode.Ping)));
        }
    }

    private void Adopt(FrameChannel channel)
    {
        foreach (Operation renewal in _watches.Renewals(_seenZxid))
        {
            channel.Send(OperationCodec.ToFrame(Xids.SetWatches, renewal));
        }

        lock (_lock)
        {
            (_channel, State) = (channel, KeeperState.SyncConnected);
            foreach (Call call in _calls)
            {
                channel.Send(OperationCodec.ToFrame(call.Xid, call.Operation));
            }
        }

        Raise(EventType.None, "");
        _connected.Complete(true);
    }

    private static (int Xid, long Zxid, KeeperError Error) ReadHeader(JuteReader frame) => (frame.Int(), frame.Long(), (KeeperError)frame.Int());

    private KeeperState? OnFrame(JuteReader frame)
    {
        (int xid, long zxid, KeeperError error) = ReadHeader(frame);
        _lastFrameAt = _options.Time.MonotonicMs;
        if (xid == Xids.Event && WatchedEvent.Read(frame) is var fired && _watches.OnEvent(fired))
        {
            Raise(fired.Type, fired.Path);
        }

        return error switch
        {
            KeeperError.SessionExpired => KeeperState.Expired,
            KeeperError.AuthFailed or KeeperError.SessionClosedRequireSasl => KeeperState.AuthFailed,
            KeeperError.SessionMoved => throw new IOException("The session has moved to another server."),
            _ when xid is Xids.Event or Xids.Ping or Xids.SetWatches => null,
            _ => OnReply(xid, zxid, error, frame),
        };
    }

    private KeeperState? OnReply(int xid, long zxid, KeeperError error, JuteReader body)
    {
        Call call;
        Reply reply;
        lock (_lock)
        {
            // The reply to a credential overtakes those to earlier requests.
            call = _calls.FirstOrDefault(sent => (sent.Xid == Xids.Auth) == (xid == Xids.Auth)) is { } first && first.Xid == xid
                ? first
                : throw new InvalidDataException($"The server replied to request {xid} out of order.");
            reply = error == KeeperError.Ok ? ReplyCodec.Read(call.Operation.Code, body) : new(error);
            _calls.Remove(call);
        }

        _seenZxid = Math.Max(_seenZxid, zxid);
        Volatile.Write(ref _heardAt, _options.Time.MonotonicMs);
        if (xid == Xids.Auth)
        {
            _credentials.Add(call.Operation);
        }

        foreach (EventType removal in _watches.OnReply(call.Operation, error))
        {
            Raise(removal, call.Operation.Path);
        }

        call.Reply.Complete(_options.Connect.ToClient(reply) with { Zxid = zxid });
        return call.Operation.Code == OpCode.CloseSession ? KeeperState.Closed : null;
    }

    private void Disconnect(KeeperState state)
    {
        bool hasChanged = state != State;
        Call[] lost;
        lock (_lock)
        {
            (_channel, State, lost) = (null, state, [.. _calls]);
            _calls.Clear();
        }

        if (hasChanged)
        {
            Raise(EventType.None, "");
        }

        foreach (Call call in lost)
        {
            call.Reply.Complete(Failure);
        }
    }

    private void Raise(EventType type, string path)
    {
        try
        {
            _options.OnEvent?.Invoke(new(type, State, _options.Connect.ToClient(path)));
        }
        catch (Exception failure)
        {
            _options.Logger.EventFailed(failure, type, path);
        }
    }

    private sealed record Call(int Xid, Operation Operation, Completion<Reply> Reply);
}

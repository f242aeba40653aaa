using System.Net;
using Barnabas.Network.Brokers;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>
/// One client's requests, responded to in order. Writes go to the log at once. A read waits for the connection's earlier writes, and runs before its later ones
/// are applied. Guarded by the service's lock.
/// </summary>
internal sealed class ClientConnection(ClientService service, AcceptedConnection accepted, long id, Session session)
{
    // At these limits, the server stops reading from the connection.
    private const int MaxWaiting = 1000;
    private const int MaxBufferedBytes = 4 << 20;

    /// <summary>What a reply may add to the size of its request and its data.</summary>
    private const int ReplyOverhead = 128;

    // Beyond these, it closes the connection.
    private const int MaxUnsentBytes = 64 << 20;
    private const int MaxNamesInMulti = 1_000_000;
    private const int MaxWatchBytes = 512 << 20;
    private const int MaxIdentityCharacters = 16 << 10;

    private readonly Queue<Request> _waiting = new();
    private Caller _caller = new(session.Id, []);
    private int _waitingBytes;
    private bool _isGranted;
    private bool _isClosed;
    private string? _nonce;
    private Completion? _room;

    public long Id => id;

    public Session Session => session;

    /// <summary>See <see cref="ConnectRequest.HasReadOnlyFlag"/>.</summary>
    public required bool ExpectsReadOnlyFlag { private get; init; }

    public required ClientMemory Memory { get; init; }

    public EndPoint? Peer => accepted.Transport.RemoteEndPoint;

    public int Waiting => _waiting.Count;

    public Traffic Traffic { get; } = new();

    private bool HasRoom => _isClosed || (_isGranted && _waiting.Count < MaxWaiting && _waitingBytes + accepted.Channel.Unsent < MaxBufferedBytes);

    /// <summary>Completes when the next request may be read.</summary>
    public Task WaitForRoom() => HasRoom ? Task.CompletedTask : (_room = new(service.Options.Sockets.Threads)).Value.Task;

    /// <summary>Returns the memory of the replies that were sent, and of the watches that have fired.</summary>
    public void OnSent()
    {
        TryReserve(0);
        CheckRoom();
    }

    public bool MayRead(IReadOnlyList<Acl> acls) => _caller.May(Permissions.Read, acls);

    /// <summary>Opens or resumes the session through the log, so a partitioned server grants no sessions, and a server that grants one is up to date.</summary>
    public void Begin(CommandKind openOrResume)
    {
        Grant(new("ip", (Peer as IPEndPoint)?.Address.ToString() ?? ""));
        if (accepted.Subject is { } subject)
        {
            Grant(new("x509", subject));
        }

        service.Submit(new(openOrResume, id) { Caller = _caller, Data = session.ToFrame() });
    }

    /// <summary>The size of the reply as of now. It is 0 for one that is too large to wait for.</summary>
    public int ExpectedReplyBytes(Operation operation)
    {
        if (operation.Code is not (OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 or OpCode.MultiRead))
        {
            return ReplyOverhead * (1 + operation.Parts.Count);
        }

        Reply reply = Reads.Answer(service.Tree, _caller, operation);
        return !IsTooLarge(reply.Parts) && ReplyCodec.EstimateSize(reply) is <= MaxBufferedBytes and var bytes ? (int)bytes : 0;
    }

    /// <summary>Takes a request for which, with its reply, <paramref name="size"/> bytes have been granted.</summary>
    public void OnRequest(int xid, Operation operation, int size)
    {
        Traffic.Received++;
        var request = new Request(xid, operation, _caller, size, service.Time.MonotonicMs);
        if (operation.Code is OpCode.Auth or OpCode.Sasl)
        {
            Answer(request, (operation.Code == OpCode.Auth ? Authenticate(operation) : StepSasl(operation.Data)) ?? new(KeeperError.AuthFailed));
            if (_caller.Identities.Count > request.Caller.Identities.Count)
            {
                service.Watches.OnLogin(this, service.Tree);
            }

            AnswerReads();
        }
        else if (operation.Code is not (OpCode.Ping or OpCode.SetWatches or OpCode.SetWatches2) && !service.Options.Security.Admits(_caller))
        {
            Answer(request, new(KeeperError.SessionClosedRequireSasl));
        }
        else if (TryReserve(size, isGranted: true))
        {
            _waiting.Enqueue(request);
            _waitingBytes += size;
            if (request.IsLogged)
            {
                service.Submit(new(CommandKind.Request, id) { Caller = _caller, Operation = operation, Time = service.Time.GetUtcNow().ToUnixTimeMilliseconds() });
            }

            AnswerReads();
        }
    }

    /// <summary>The oldest of this connection's commands has been applied.</summary>
    public void OnOutcome(Reply reply)
    {
        try
        {
            if (_isGranted)
            {
                Answer(Next(), reply);
                AnswerReads();
                return;
            }

            _isGranted = true;
            byte[] response = (reply.IsOk ? session : Session.None).ToFrame();
            Send(ExpectsReadOnlyFlag ? response : response[..^1]);
            if (!reply.IsOk)
            {
                Close();
            }
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    public void Notify(TreeChange change)
    {
        try
        {
            if (MayRead(change.Acls))
            {
                Send(new WatchedEvent(change.Type, KeeperState.SyncConnected, change.Path).ToFrame());
            }
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Sends what is queued, and closes the connection. The session stays.</summary>
    public void Close()
    {
        _isClosed = true;
        _waiting.Clear();
        service.Forget(this);
        accepted.Channel.Finish();
        CheckRoom();
    }

    private static bool IsTooLarge(IReadOnlyList<Reply> parts) => parts.Sum(part => (long)part.Children.Count) > MaxNamesInMulti
        || parts.Sum(part => (part.Data?.Length ?? 0) + part.Children.Sum(name => (long)name.Length)) > MaxUnsentBytes;

    private void CheckRoom()
    {
        if (HasRoom)
        {
            _room?.Complete();
            _room = null;
        }
    }

    private Request Next()
    {
        _waitingBytes -= _waiting.Peek().Size;
        return _waiting.Dequeue();
    }

    private void AnswerReads()
    {
        // A client may renew its watches before it has logged in. If a login is required, the renewal waits for it.
        while (_waiting.TryPeek(out Request read) && !read.IsLogged && (read.Operation.Code == OpCode.Ping || service.Options.Security.Admits(_caller)))
        {
            Reply reply = Read(Next());
            service.Watches.Add(this, read.Operation.Path, WatchRules.SetBy(read.Operation, reply.Error));
            if (service.Watches.BytesOf(this) > MaxWatchBytes || IsTooLarge(reply.Parts))
            {
                Refuse("Its watches, or the reply to its read, would take too much memory.");
                return;
            }

            Answer(read, reply);
        }
    }

    private Reply Read(Request request)
    {
        Operation read = request.Operation;
        switch (read.Code)
        {
            case OpCode.Ping or OpCode.AddWatch:
                return Reply.Ok;
            case OpCode.SetWatches or OpCode.SetWatches2:
                service.Watches.Renew(this, read, service.Tree);
                return Reply.Ok;
            case OpCode.CheckWatches:
                return service.Watches.Has(this, read.Path, read.Kinds) ? Reply.Ok : new(KeeperError.NoWatcher);
            case OpCode.RemoveWatches:
                return service.Watches.Remove(this, read.Path, read.Kinds) ? Reply.Ok : new(KeeperError.NoWatcher);
            default:
                return Reads.Answer(service.Tree, request.Caller, read);
        }
    }

    private Reply? Authenticate(Operation auth)
    {
        if (auth is { Scheme: "digest", Data: { } credential })
        {
            Grant(ServerSecurity.DigestOf(credential));
        }

        // Each write copies the identities into the log.
        return _caller.Identities.Any(own => own.Scheme == auth.Scheme) && _caller.Identities.Sum(own => own.Id.Length) <= MaxIdentityCharacters ? Reply.Ok : null;
    }

    private Reply? StepSasl(byte[]? token)
    {
        if (_nonce is null)
        {
            return new() { Data = DigestMd5.Challenge(_nonce = DigestMd5.NewNonce()) };
        }

        if (DigestMd5.Verify(token, _nonce, service.Options.Security.Passwords) is not var (user, proof))
        {
            return null;
        }

        Grant(new("sasl", user));
        return new() { Data = proof };
    }

    private void Grant(Identity proved) => _caller = service.Options.Security.Grant(_caller, proved);

    private void Answer(Request request, Reply reply)
    {
        // The reply to Exists refers to the data, but does not carry it.
        long bytes = request.Operation.Code == OpCode.Exists ? ReplyOverhead : ReplyCodec.EstimateSize(reply);
        bool isGranted = bytes <= request.Size;
        if (!TryReserve(bytes, isGranted))
        {
            return;
        }

        service.Traffic.Answered(service.Time.MonotonicMs - request.ArrivedMs);
        // Clients renew their watches from the last zxid of a reply, which must not advance before they have done so.
        long zxid = request.Operation.Code is OpCode.Auth or OpCode.Sasl or OpCode.SetWatches or OpCode.SetWatches2 ? 0 : service.Tree.Zxid;
        Send(ReplyCodec.ToFrame(request.Xid, zxid, request.Operation, reply), isGranted);
        if (reply.Error is KeeperError.AuthFailed or KeeperError.SessionClosedRequireSasl)
        {
            Refuse(reply.Error == KeeperError.AuthFailed ? "Its credentials are wrong, or of an unknown scheme." : "It has not logged in, which this server requires.");
        }
        else if (request.Operation.Code == OpCode.CloseSession || reply.Error is KeeperError.SessionExpired or KeeperError.SessionMoved)
        {
            Close();
        }
    }

    private void Send(byte[] frame, bool isGranted = false)
    {
        if (!_isClosed && accepted.Channel.Unsent > MaxUnsentBytes)
        {
            Refuse("It does not read its replies.");
            accepted.Channel.Dispose();
        }

        if (TryReserve(sizeof(int) + frame.Length, isGranted))
        {
            Traffic.Sent++;
            service.Traffic.Sent++;
            accepted.Channel.Send(frame);
        }
    }

    /// <summary>Reserves what the connection holds and one more message, or else drops the connection.</summary>
    private bool TryReserve(long messageBytes, bool isGranted = false)
    {
        if (_isClosed)
        {
            return false;
        }

        long total = _waitingBytes + accepted.Channel.Unsent + messageBytes;
        if (isGranted)
        {
            Memory.ForceMessages(total);
        }

        string? refusal = Memory.ResizeWatches(service.Watches.BytesOf(this)) ?? Memory.ResizeMessages(total);
        if (refusal is not null)
        {
            Refuse(refusal);
            accepted.Channel.Dispose();
        }

        return refusal is null;
    }

    private void Refuse(string reason)
    {
        service.Logger.Refused(Peer, reason);
        Close();
    }

    /// <summary>Outcomes and events are delivered on the server's loop, which an exception would stop. Only this client is affected, and it can reconnect.</summary>
    private void Fail(Exception failure)
    {
        service.Logger.ConnectionFailed(failure, Peer);
        Close();
    }

    private readonly record struct Request(int Xid, Operation Operation, Caller Caller, int Size, long ArrivedMs)
    {
        public bool IsLogged =>
            Operation.IsCreate || Operation.Code is OpCode.Delete or OpCode.SetData or OpCode.SetAcl or OpCode.Check or OpCode.Multi or OpCode.Sync or OpCode.CloseSession;
    }
}

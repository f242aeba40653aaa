using System.Net;
using System.Text;
using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>
/// The client-facing side of a server: connections, reads and watches. It hands everything else to its owner as commands, and receives their outcomes.
/// <see cref="Gate"/> guards all of it, including the tree, and is never held while waiting for a disk.
/// </summary>
internal sealed class ClientService(ServingOptions options, Entropy entropy, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private const int MaxConnectRequest = 1024;

    private readonly List<Listener> _listeners = [];
    private readonly Dictionary<long, ClientConnection> _connections = [];
    private readonly Dictionary<long, ClientConnection> _bySession = [];
    private readonly MemoryBudget _memory = options.Memory ?? MemoryBudget.OfHeap(MemoryBudget.HeapOfProcess, options.Sockets.Threads, time);

    /// <summary>Called under the lock. The owner either completes the commands in order, or calls <see cref="DropAll"/>.</summary>
    public required Action<Command> Submit { get; init; }

    /// <summary>Called under the lock with the id of a session that was just active.</summary>
    public Action<long>? Heard { get; init; }

    /// <summary>The owner's lines for the four-letter word <c>conf</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public Lock Gate { get; } = new();

    public ZnodeTree Tree { get; set; } = new(ZnodeTree.BuiltIn);

    /// <summary>The server's role, such as <c>follower</c>; null while it is not serving clients.</summary>
    public string? Mode { get; set; }

    public WatchTable Watches { get; } = new();

    public Traffic Traffic { get; } = new();

    public ServingOptions Options => options;

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    public IReadOnlyCollection<ClientConnection> Connections => _connections.Values;

    public IReadOnlyList<ListenerEndpoint> Endpoints => [.. _listeners.Select(listener => listener.Endpoint)];

    /// <exception cref="IOException">A port cannot be opened. <paramref name="key"/> names the plaintext one.</exception>
    public void Bind(string key)
    {
        if (options.Port is { } port)
        {
            _listeners.Add(new(key, options.Host, port, null, options.Sockets, time, logger));
        }

        if (options.Secure is { } secure)
        {
            _listeners.Add(new("secureClientPort", secure.Host, secure.Port, secure.Tls, options.Sockets, time, logger));
        }
    }

    public void Start() => _listeners.ForEach(listener => listener.Start(ServeAsync));

    /// <summary>A command from this server or another has been applied. Watches fire before the reply is sent.</summary>
    public void Complete(Command command, Reply reply, TreeChange[] changes)
    {
        if (reply.IsOk && command.Kind is CommandKind.Open or CommandKind.Resume or CommandKind.Expire)
        {
            _bySession.GetValueOrDefault(command.Caller.SessionId)?.Close();
            if (_connections.TryGetValue(command.Origin, out ClientConnection? holder))
            {
                _bySession[holder.Session.Id] = holder;
            }
        }

        Array.ForEach(changes, Watches.Fire);
        _connections.GetValueOrDefault(command.Origin)?.OnOutcome(reply);
    }

    public void DropAll() => _connections.Values.ToList().ForEach(connection => connection.Close());

    public void Forget(ClientConnection connection)
    {
        _connections.Remove(connection.Id);
        Watches.RemoveAll(connection);
        if (_bySession.GetValueOrDefault(connection.Session.Id) == connection)
        {
            _bySession.Remove(connection.Session.Id);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Listener listener in _listeners)
        {
            await listener.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(AcceptedConnection accepted)
    {
        if (FourLetterWords.Answer(this, await accepted.Channel.PeekLengthAsync().ConfigureAwait(false)) is { } answer)
        {
            await accepted.Transport.SendAsync(Encoding.UTF8.GetBytes(answer), more: false).ConfigureAwait(false);
            return;
        }

        ClientConnection connection = Admit(accepted, ConnectRequest.Read(await accepted.Channel.ReceiveAsync(MaxConnectRequest).ConfigureAwait(false)), out Task room);
        using CancellationTokenRegistration late = accepted.Deadline.Token.Register(() => Locked(connection.Close));
        try
        {
            while (true)
            {
                accepted.Deadline.CancelAfter(connection.Session.TimeoutMs);
                await room.ConfigureAwait(false);
                int length = Math.Min(await accepted.Channel.PeekLengthAsync().ConfigureAwait(false), options.MaxRequestBytes);
                await connection.Memory.BeginRequestAsync(length, accepted.Deadline.Token).ConfigureAwait(false);
                JuteReader frame = await accepted.Channel.ReceiveAsync(options.MaxRequestBytes, "jute.maxbuffer").ConfigureAwait(false);
                int xid = frame.Int();
                Operation operation = OperationCodec.Read((OpCode)frame.Int(), frame);
                int replyBytes = await ReserveReplyAsync(connection, operation, accepted.Deadline.Token).ConfigureAwait(false);
                room = OnRequest(connection, xid, operation, length + replyBytes);
            }
        }
        finally
        {
            Locked(connection.Close);
            connection.Memory.Dispose();
        }
    }

    private ClientConnection Admit(AcceptedConnection accepted, ConnectRequest request, out Task granted)
    {
        int timeout = Math.Clamp(request.TimeoutMs, options.MinSessionTimeoutMs, options.MaxSessionTimeoutMs);
        Session session = request.SessionId == 0 ? new(timeout, entropy.Id(), entropy.Bytes(ConnectRequest.PasswordBytes)) : new(timeout, request.SessionId, request.Password);
        var connection = new ClientConnection(this, accepted, entropy.Id(), session)
        {
            ExpectsReadOnlyFlag = request.HasReadOnlyFlag,
            Memory = new(_memory, MemoryOwners.Of(accepted.Subject, (accepted.Transport.RemoteEndPoint as IPEndPoint)?.Address)),
        };
        accepted.Channel.Sent = () => Locked(connection.OnSent);
        accepted.Channel.Lost = () => Locked(connection.Close);
        lock (Gate)
        {
            if (Mode is null)
            {
                throw new IOException("This server is not serving clients.");
            }

            if (request.LastZxid > Tree.Zxid)
            {
                throw new InvalidDataException($"It has seen zxid 0x{request.LastZxid:x}, and this server is at 0x{Tree.Zxid:x}. If the data was reset, restart the client.");
            }

            Traffic.Received++;
            _connections.Add(connection.Id, connection);
            connection.Begin(request.SessionId == 0 ? CommandKind.Open : CommandKind.Resume);
            granted = connection.WaitForRoom();
            return connection;
        }
    }

    /// <summary>Waits for room for the reply, which cannot wait once the request has its place among the writes.</summary>
    private async ValueTask<int> ReserveReplyAsync(ClientConnection connection, Operation operation, CancellationToken cancellation)
    {
        int bytes;
        lock (Gate)
        {
            bytes = connection.ExpectedReplyBytes(operation);
        }

        await connection.Memory.BeginRequestAsync(bytes, cancellation).ConfigureAwait(false);
        return bytes;
    }

    private Task OnRequest(ClientConnection connection, int xid, Operation operation, int size)
    {
        lock (Gate)
        {
            connection.Memory.EndRequest();
            if (_connections.ContainsKey(connection.Id))
            {
                Traffic.Received++;
                Heard?.Invoke(connection.Session.Id);
                connection.OnRequest(xid, operation, size);
            }

            return connection.WaitForRoom();
        }
    }

    private void Locked(Action work)
    {
        lock (Gate)
        {
            work();
        }
    }
}

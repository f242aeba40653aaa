using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>
/// Serves its owner's znodes to ZooKeeper clients, with watches, and refuses writes. Sessions are presented as read-write, because ordinary clients accept no
/// others. They own nothing, so a client can resume one at any endpoint. Thread-safe.
/// </summary>
internal sealed class ReadOnlyEndpoint : IAsyncDisposable
{
    private readonly ClientService _clients;

    /// <exception cref="IOException">The port cannot be opened. The message names <paramref name="key"/> as the one to change.</exception>
    public ReadOnlyEndpoint(ServingOptions options, TimeProvider time, ILogger logger, string key = "the port")
    {
        _clients = new(options, new(null, time), time, logger) { Submit = Answer, Mode = "standalone" };
        _clients.Bind(key);
    }

    public int Port => _clients.Endpoints[0].Port;

    private ZnodeTree Tree => _clients.Tree;

    public void Start() => _clients.Start();

    /// <summary>Removes some znodes with their descendants, then writes others, in one step. Writing unchanged data fires no watch.</summary>
    public void Publish(long zxid, IEnumerable<PublishedZnode> changed, IEnumerable<string> removed)
    {
        long now = _clients.Time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_clients.Gate)
        {
            Tree.Zxid = Math.Max(Tree.Zxid, zxid);
            foreach (string path in removed.SelectMany(top => Enumerable.Reverse(Tree.Subtree(top))).Where(path => !ZnodeTree.BuiltIn.ContainsKey(path)))
            {
                Tree.Remove(path);
            }

            foreach (PublishedZnode znode in changed)
            {
                Write(znode, now);
            }

            Array.ForEach(Tree.Commit(), _clients.Watches.Fire);
        }
    }

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    private void Write(PublishedZnode znode, long now)
    {
        if (Tree[ZnodePath.Parent(znode.Path)] is null)
        {
            Write(new(ZnodePath.Parent(znode.Path), null), now);
        }

        if (Tree[znode.Path] is not { } before)
        {
            Tree.Add(znode.Path, new(znode.Data, Acl.WorldReadable, Tree.Zxid, now) { Version = znode.Version ?? 0 });
        }
        else if (!before.Data.AsSpan().SequenceEqual(znode.Data) || (znode.Version ?? before.Version) != before.Version)
        {
            Tree.SetData(znode.Path, znode.Data, znode.Version ?? (before.Version + 1), now);
        }
    }

    private void Answer(Command command)
    {
        bool isWrite = command is { Kind: CommandKind.Request, Operation.Code: not (OpCode.Sync or OpCode.CloseSession) };
        _clients.Complete(command, isWrite ? new(KeeperError.NotReadOnly) : new() { Path = command.Operation.Path }, []);
    }
}

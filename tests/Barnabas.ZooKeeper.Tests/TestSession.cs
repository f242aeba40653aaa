using System.Threading.Channels;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests;

/// <summary>A client that collects its watch events, and that a test can keep from the network.</summary>
internal sealed class TestSession : IAsyncDisposable
{
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();
    private volatile TaskCompletionSource? _cut;
    private volatile TaskCompletionSource? _dialling;

    public TestSession(string address, Func<ZooKeeperClientOptions, ZooKeeperClientOptions> change) => Client = new(change(new(ConnectString.Parse(address))
    {
        Threads = Threads.System,
        SessionTimeout = TimeSpan.FromMinutes(2),
        OnEvent = fired => Assert.True(fired.Type == EventType.None || _events.Writer.TryWrite($"{fired.Type} {fired.Path}")),
        Dial = async (host, port, cancellation) =>
        {
            _dialling?.TrySetResult();
            await (_cut?.Task.WaitAsync(cancellation) ?? Task.CompletedTask);
            return await Tcp.DialAsync(host, port, cancellation);
        },
    }));

    public ZooKeeperClient Client { get; }

    public bool IsCut => _cut is { Task.IsCompleted: false };

    public Task CutAsync()
    {
        (_cut, _dialling) = (new(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        Client.Reconnect();
        return _dialling.Task;
    }

    public void Mend() => _cut?.TrySetResult();

    /// <summary>Sends a request until it is answered.</summary>
    public async Task<Reply> AskAsync(Operation operation)
    {
        Reply reply = Reply.Ok;
        await Wait.UntilAsync(async () => (reply = await Client.SendAsync(operation)).Error != KeeperError.ConnectionLoss);
        return reply;
    }

    /// <summary>Like <see cref="AskAsync"/>, and the request must succeed. A creation may have done so in an attempt whose answer was lost.</summary>
    public async Task<Reply> DoAsync(Operation operation)
    {
        Reply first = await Client.SendAsync(operation);
        Reply last = first.Error == KeeperError.ConnectionLoss ? await AskAsync(operation) : first;
        Assert.True(last.IsOk || (first.Error, last.Error) == (KeeperError.ConnectionLoss, KeeperError.NodeExists), $"{operation}: {last.Error}");
        return last;
    }

    public Task<string> NextEventAsync() => _events.Reader.ReadAsync().AsTask().WaitAsync(Lab.Patience);

    /// <summary>The events since the last call. Those of earlier writes arrive before the reply to a read.</summary>
    public async Task<List<string>> EventsAsync()
    {
        await DoAsync(new(OpCode.GetEphemerals));
        List<string> events = [];
        while (_events.Reader.TryRead(out string? fired))
        {
            events.Add(fired);
        }

        return events;
    }

    /// <summary>One line for each znode, with everything about it.</summary>
    public async Task<List<string>> DumpAsync()
    {
        await DoAsync(Operation.Sync());
        List<string> lines = [];
        for (var paths = new Queue<string>([ZnodePath.Root]); paths.TryDequeue(out string? path);)
        {
            Reply[] read = await Task.WhenAll(DoAsync(Operation.GetData(path)), DoAsync(Operation.GetAcl(path)), DoAsync(Operation.GetChildren(path)));
            lines.Add($"{path} {(read[0].Data is { } data ? Convert.ToHexString(data) : "null")} {read[0].Stat} {string.Join(' ', read[1].Acls)}");
            read[2].Children.Select(name => ZnodePath.Join(path, name)).Where(child => child != ZnodeTree.ConfigPath).ToList().ForEach(paths.Enqueue);
        }

        return lines;
    }

    public ValueTask DisposeAsync() => new(Client.AbandonAsync());
}

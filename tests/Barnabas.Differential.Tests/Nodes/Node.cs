namespace Barnabas.Differential.Tests.Nodes;

/// <summary>
/// A broker and controller on 127.0.0.1, ours or Apache Kafka's. Both get the same configuration, because answers show it. The owner changes the settings, starts
/// the node and disposes of it.
/// </summary>
internal abstract class Node : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();

    protected Node() => Settings = new()
    {
        ["process.roles"] = "broker,controller",
        ["node.id"] = "1",
        ["controller.quorum.voters"] = $"1@127.0.0.1:{ControllerPort}",
        ["listeners"] = $"PLAINTEXT://127.0.0.1:{Port},CONTROLLER://127.0.0.1:{ControllerPort}",
        ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:{Port}",
        ["controller.listener.names"] = "CONTROLLER",
        ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        ["log.dirs"] = DataDirectory,
        ["offsets.topic.replication.factor"] = "1",
        ["transaction.state.log.replication.factor"] = "1",
        ["transaction.state.log.min.isr"] = "1",
        ["group.initial.rebalance.delay.ms"] = "0",
        // The tests' records are old enough for retention to delete them. Keeping them with log.retention.ms would show in the answers.
        ["log.initial.task.delay.ms"] = "86400000",
    };

    public int Port { get; } = Ports.Next();

    public int ControllerPort { get; } = Ports.Next();

    /// <summary>The keys of server.properties.</summary>
    public Dictionary<string, string> Settings { get; }

    public string DataDirectory => Path.Combine(_directory.Path, "data");

    public abstract bool IsApache { get; }

    /// <summary>What the node has logged so far.</summary>
    public abstract string Log { get; }

    /// <summary>Returns once the node serves clients.</summary>
    public abstract Task StartAsync();

    /// <summary>Stops the node at once if it runs, and leaves its files.</summary>
    public abstract Task KillAsync();

    public virtual async ValueTask DisposeAsync()
    {
        await KillAsync();
        _directory.Dispose();
    }
}

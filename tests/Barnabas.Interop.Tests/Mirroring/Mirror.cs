using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Interop.Tests.Transactions;

namespace Barnabas.Interop.Tests.Mirroring;

/// <summary><c>barnabas mirror</c> for all topics of one cluster. Owned by one test.</summary>
internal sealed class Mirror : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string[] _flags;

    /// <param name="destination">Its bootstrap servers.</param>
    /// <param name="source">The lines of the file with the source's client settings.</param>
    public Mirror(string destination, params string[] source)
    {
        string file = Path.Combine(_directory.Path, "source.properties");
        File.WriteAllLines(file, source);
        _flags = ["--bootstrap-server", destination, "--source", file, "--topics", ".*"];
        Run = new ClientProcess(BrokerProcess.Executable(), ["mirror", "run", .. _flags]);
    }

    /// <summary>The cluster that this is added to keeps it running, and disposes it.</summary>
    public ClientProcess Run { get; }

    /// <summary>The last stable offsets, or -1 for a partition that does not exist yet or has no leader.</summary>
    public static async Task<long[]> EndsAsync(CrashingCluster cluster, params string[] topics)
    {
        var asked = topics
            .SelectMany(static topic => Enumerable.Range(0, CrashingCluster.Partitions).Select(index => new TopicPartition(topic, index)))
            .ToDictionary(static partition => partition, static _ => OffsetSpec.Latest);
        var options = new ListOffsetsOptions { IsolationLevel = IsolationLevel.ReadCommitted, Timeout = TimeSpan.FromSeconds(2) };
        Outcomes<TopicPartition, ListedOffset> ends = await cluster.Admin.ListOffsetsAsync(asked, options);
        return [.. asked.Keys.Select(partition => ends[partition].IsSuccess ? ends[partition].Value.Offset : -1)];
    }

    public Task<ToolResult> CommandAsync(params string[] words) =>
        Tool.RunAsync(BrokerProcess.Executable(), ["mirror", .. words, .. _flags], bound: CrashingCluster.Patience);

    public void Dispose() => _directory.Dispose();
}

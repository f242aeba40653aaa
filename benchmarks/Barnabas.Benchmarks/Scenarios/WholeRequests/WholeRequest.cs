using Barnabas.Protocol.Wire;
using Barnabas.Testing;

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>What a broker allocates for a request, from its socket to its response. The broker has one topic of one partition.</summary>
internal abstract class WholeRequest : IScenario
{
    protected const string Topic = "orders";

    private readonly List<PreparedRequest> _requests = [];
    private string _address = "";

    public string Name => IsUnflushed ? $"{Kind}-unflushed" : Kind;

    /// <summary>Whether the brokers opt out of the flush before the acknowledgement.</summary>
    public bool IsUnflushed { get; init; }

    /// <summary>Enough to make the broker's work in the background a small part.</summary>
    public int Repetitions => 8000;

    public bool UsesOtherThreads => true;

    protected abstract string Kind { get; }

    /// <summary>Each of them has a replica of the partition, and the requests go to its leader.</summary>
    protected virtual int Brokers => 1;

    protected KafkaCluster Cluster { get; private set; } = null!;

    public void SetUp() => Task.Run(async () =>
    {
        Dictionary<string, string> settings = IsUnflushed ? new() { ["barnabas.flush.before.ack"] = "false" } : [];
        Cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = Brokers, Configuration = settings });
        await Cluster.CreateTopicAsync(Topic, 1);
        var leader = (await Cluster.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Partitions[0].Leader!;
        _address = $"{leader.Host}:{leader.Port}";
        await PrepareAsync();
    }).GetAwaiter().GetResult();

    public abstract void Run();

    public void TearDown()
    {
        try
        {
            Check();
        }
        finally
        {
            _requests.ForEach(static request => request.Dispose());
            _requests.Clear();
            Cluster.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    public override string ToString() => Name;

    protected abstract Task PrepareAsync();

    /// <summary>Throws unless the last run has done its work.</summary>
    protected abstract void Check();

    protected PreparedRequest Prepare(IRequest request, short version)
    {
        _requests.Add(new PreparedRequest(_address, request, version));
        return _requests[^1];
    }
}

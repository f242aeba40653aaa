using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Stops;

/// <summary>
/// Writes rising numbers without idempotence, and repeats each until it is acknowledged. It does not wait for responses,
/// so several requests are in flight on each connection.
/// </summary>
internal sealed class RetryingWriter(World world, Client client, TopicPlan topic, short acks)
{
    /// <summary>The default of real clients.</summary>
    public const int TimeoutMs = 30_000;

    private const int MaxPauseMs = 20;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(10);

    private readonly TopicRoute _route = new(client, topic);
    private Task _refreshing = Task.CompletedTask;
    private bool _isStopped;
    private int _acknowledged;

    public TopicPlan Topic => topic;

    public short Acks => acks;

    /// <summary>The numbers below this one have been sent.</summary>
    public int Sent { get; private set; }

    /// <summary>The numbers that later ones may have overtaken.</summary>
    public HashSet<int> Repeated { get; } = [];

    /// <summary>The longest time from a number's first request to its acknowledgement. Setting it begins a new measurement.</summary>
    public TimeSpan LongestWait { get; set; }

    public bool HasTopic => _route.Id != Guid.Empty;

    public bool HasStopped => _isStopped && _acknowledged == Sent;

    public void CreateTopic() => client.Start(_route.CreateAsync);

    public void Start() => client.Start(async () =>
    {
        _isStopped = false;
        while (!_isStopped)
        {
            int number = Sent++;
            client.Start(() => WriteAsync(number));

            // Writes that start at the same moment would be sent in any order.
            await client.DelayAsync(TimeSpan.FromMilliseconds(client.Random.Next(1, MaxPauseMs)));
        }
    });

    public void Stop() => _isStopped = true;

    private async Task WriteAsync(int number)
    {
        long began = world.Now;
        while (!await TryWriteAsync(number))
        {
            Repeated.Add(number);
            if (_refreshing.IsCompleted)
            {
                _refreshing = _route.RefreshAsync();
            }

            await client.DelayAsync(Backoff);
        }

        _acknowledged++;
        LongestWait = TimeSpan.FromTicks(Math.Max(LongestWait.Ticks, world.Now - began));
    }

    private async Task<bool> TryWriteAsync(int number)
    {
        int partition = number % topic.Partitions;
        int leader = _route.LeaderOf(partition);
        var response = leader > 0 ? await client.AskAsync(leader - 1, ApiKey.Produce, RequestOf(partition, number)) : null;
        ErrorCode? error = response?.Responses[0].PartitionResponses[0].ErrorCode;
        if (error != ErrorCode.None)
        {
            client.Log($"cannot write {number} to {Node.NameOf(leader)}: {error}");
        }

        return error == ErrorCode.None;
    }

    private ProduceRequest RequestOf(int partition, int number)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(client.NowMs, null, BitConverter.GetBytes(number));
        var data = new ProduceRequest.PartitionProduceData { Index = partition, Records = new RecordData(batch.ToArray()) };
        return new() { Acks = acks, TimeoutMs = TimeoutMs, TopicData = [new() { TopicId = _route.Id, PartitionData = [data] }] };
    }
}

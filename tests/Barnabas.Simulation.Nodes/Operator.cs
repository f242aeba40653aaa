using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes;

/// <summary>Moves replicas between brokers and between log directories, often cancels or changes a move at once, and creates and deletes one topic again and again.</summary>
internal sealed class Operator(Client client, Settings settings)
{
    private const string ShortLived = "short-lived";
    private const int MostChanges = 5;

    private static readonly int TimeoutMs = (int)Client.Patience.TotalMilliseconds;

    private bool _isStopped;

    public void Stop() => _isStopped = true;

    public void MoveBetweenBrokers() => Repeat(async () =>
    {
        // A move may leave a single replica in sync, and records that it has not flushed are not safe there.
        string topic = settings.FlushesEveryRecord && client.Chance(70) ? RecordWriter.Topic : ShortLived;
        int partition = client.Random.Next(RecordWriter.Partitions);
        await ReassignAsync(topic, partition, AnyBrokers());
        for (int left = client.Chance(50) ? client.Random.Next(1, MostChanges + 1) : 0; left > 0; left--)
        {
            await client.PauseAsync(2 * settings.Delay);
            await ReassignAsync(topic, partition, client.Chance(40) ? null : AnyBrokers());
        }

        if (client.Chance(60))
        {
            CreateTopicsRequest creation = new() { TimeoutMs = TimeoutMs, Topics = [new() { Name = ShortLived, NumPartitions = RecordWriter.Partitions, ReplicationFactor = 2 }] };
            await client.AskAsync(AnyNode(), ApiKey.CreateTopics, creation);
        }
        else
        {
            await client.AskAsync(AnyNode(), ApiKey.DeleteTopics, new DeleteTopicsRequest { TimeoutMs = TimeoutMs, Topics = [new() { Name = ShortLived }] });
        }
    });

    /// <summary>A request for the directory that has the replica cancels its move.</summary>
    public void MoveBetweenDirectories(string[] topics, int partitions) => Repeat(async () =>
    {
        (int node, string topic, int partition) = (AnyNode(), topics[client.Random.Next(topics.Length)], client.Random.Next(partitions));
        do
        {
            string directory = settings.LogDirectories[client.Random.Next(settings.LogDirectories.Length)];
            var request = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = Path.GetFullPath(directory), Topics = [new() { Name = topic, Partitions = [partition] }] }] };
            await client.AskAsync(node, ApiKey.AlterReplicaLogDirs, request);
        }
        while (client.Chance(40));
    });

    private void Repeat(Func<Task> step) => client.Start(async () =>
    {
        while (!_isStopped)
        {
            await step();
            await client.PauseAsync(TimeSpan.FromSeconds(2));
        }
    });

    /// <summary>Without <paramref name="brokers"/>, cancels the move that is under way.</summary>
    private async Task ReassignAsync(string topic, int partition, List<int>? brokers) => await client.AskAsync(
        AnyNode(),
        ApiKey.AlterPartitionReassignments,
        new AlterPartitionReassignmentsRequest { TimeoutMs = TimeoutMs, Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Replicas = brokers }] }] });

    private int AnyNode() => client.Random.Next(client.Nodes);

    private List<int> AnyBrokers()
    {
        int[] brokers = [.. Enumerable.Range(1, client.Nodes)];
        client.Random.Shuffle(brokers);
        return [.. brokers.Take(client.Random.Next(2, 4))];
    }
}

using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes;

/// <summary>Moves replicas and leaders, often cancels or changes a move at once, and changes settings, as far as the run has these features.</summary>
internal sealed class Operator(Client client, Settings settings, IReadOnlyList<TopicPlan> topics)
{
    private const int MostChanges = 5;

    private static readonly TopicPlan ShortLived = new("short-lived");

    private readonly SettingChanger _changer = new(client, settings);
    private bool _isStopped;

    public void Start()
    {
        Repeat(Features.BrokerMoves, MoveBetweenBrokersAsync);
        Repeat(Features.BrokerMoves, ElectPreferredLeadersAsync);
        Repeat(Features.DirectoryMoves, MoveBetweenDirectoriesAsync);
        Repeat(Features.UncleanElections, ElectUncleanLeadersAsync);
        Repeat(Features.SettingChanges | Features.SlowMoves, () => _changer.ChangeAsync(AnyTopic()), last: _changer.RemoveThrottlesAsync);
    }

    public void Stop() => _isStopped = true;

    private async Task MoveBetweenBrokersAsync()
    {
        // A move may leave a single replica in sync, and records that it has not flushed are not safe there.
        TopicPlan topic = AnyTopic() is var any && (settings.IsOneReplicaSafe || any.IsUnclean) && client.Chance(70) ? any : ShortLived;
        int partition = client.Random.Next(topic.Partitions);
        await ReassignAsync(topic.Name, partition, AnyBrokers());
        for (int left = client.Chance(50) ? client.Random.Next(1, MostChanges + 1) : 0; left > 0; left--)
        {
            await client.PauseAsync(2 * settings.Delay);
            await ReassignAsync(topic.Name, partition, client.Chance(40) ? null : AnyBrokers());
        }

        await ChangeShortLivedAsync();
    }

    private Task ChangeShortLivedAsync() => client.Random.Next(10) switch
    {
        < 5 => client.AskAsync(client.AnyNode(), ApiKey.CreateTopics, new CreateTopicsRequest
        {
            TimeoutMs = Client.TimeoutMs,
            Topics = [new() { Name = ShortLived.Name, NumPartitions = ShortLived.Partitions, ReplicationFactor = 2 }],
        }),
        < 7 => client.AskAsync(client.AnyNode(), ApiKey.CreatePartitions, new CreatePartitionsRequest
        {
            TimeoutMs = Client.TimeoutMs,
            Topics = [new() { Name = ShortLived.Name, Count = ShortLived.Partitions + client.Random.Next(1, 3), Assignments = null }],
        }),
        _ => client.AskAsync(client.AnyNode(), ApiKey.DeleteTopics, new DeleteTopicsRequest { TimeoutMs = Client.TimeoutMs, Topics = [new() { Name = ShortLived.Name }] }),
    };

    private async Task ElectPreferredLeadersAsync()
    {
        TopicPlan topic = AnyTopic();
        var request = new ElectLeadersRequest
        {
            TimeoutMs = Client.TimeoutMs,
            TopicPartitions = client.Chance(20) ? null : [new() { Topic = topic.Name, Partitions = [client.Random.Next(topic.Partitions)] }],
        };
        await client.AskAsync(client.AnyNode(), ApiKey.ElectLeaders, request);
    }

    private async Task ElectUncleanLeadersAsync()
    {
        const sbyte Unclean = 1;
        TopicPlan topic = topics.First(static topic => topic.IsUnclean);
        var request = new ElectLeadersRequest
        {
            ElectionType = Unclean,
            TimeoutMs = Client.TimeoutMs,
            TopicPartitions = [new() { Topic = topic.Name, Partitions = [client.Random.Next(topic.Partitions)] }],
        };
        await client.AskAsync(client.AnyNode(), ApiKey.ElectLeaders, request);
    }

    /// <summary>A request for the directory that has the replica cancels its move.</summary>
    private async Task MoveBetweenDirectoriesAsync()
    {
        (int node, TopicPlan topic) = (client.AnyNode(), AnyTopic());
        int partition = client.Random.Next(topic.Partitions);
        do
        {
            string directory = Path.GetFullPath(settings.LogDirectories[client.Random.Next(settings.LogDirectories.Length)]);
            var request = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = directory, Topics = [new() { Name = topic.Name, Partitions = [partition] }] }] };
            await client.AskAsync(node, ApiKey.AlterReplicaLogDirs, request);
        }
        while (client.Chance(40));
    }

    private void Repeat(Features feature, Func<Task> step, Func<Task>? last = null)
    {
        if (settings.Has(feature))
        {
            client.Start(async () =>
            {
                while (!_isStopped)
                {
                    await step();
                    await client.PauseAsync(TimeSpan.FromSeconds(2));
                }

                await (last?.Invoke() ?? Task.CompletedTask);
            });
        }
    }

    /// <summary>Without <paramref name="brokers"/>, cancels the move that is under way.</summary>
    private async Task ReassignAsync(string topic, int partition, List<int>? brokers) => await client.AskAsync(
        client.AnyNode(),
        ApiKey.AlterPartitionReassignments,
        new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = Client.TimeoutMs,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Replicas = brokers }] }],
        });

    private TopicPlan AnyTopic() => topics[client.Random.Next(topics.Count)];

    private List<int> AnyBrokers()
    {
        int[] brokers = [.. Enumerable.Range(1, client.Nodes)];
        client.Random.Shuffle(brokers);
        return [.. brokers.Take(client.Random.Next(2, 4))];
    }
}

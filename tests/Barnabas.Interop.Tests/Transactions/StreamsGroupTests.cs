using Barnabas.Client.Administration.Groups;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>
/// Kafka Streams 4.4 with <c>group.protocol=streams</c>, so that our broker creates its internal topics and assigns its tasks. The broker is killed, and then
/// an instance. With <c>./test.sh --storm</c>, Apache Kafka 4.4 and 4.3 take over the broker's directory in between.
/// </summary>
public sealed class StreamsGroupTests(ITestOutputHelper output) : IDisposable
{
    private const string Group = "word-count";
    private const int Step = 100;
    private const int Portion = 1000;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_standby_takes_over_from_a_killed_instance_and_counts_each_word_once()
    {
        Storm.Require();
        await using CrashingCluster cluster = new(
            1,
            output,
            BrokerKind.Barnabas,
            ("group.streams.num.standby.replicas", "1"),
            ("group.streams.min.heartbeat.interval.ms", "500"),
            ("group.streams.heartbeat.interval.ms", "500"),
            ("group.streams.min.session.timeout.ms", "10000"),
            ("group.streams.session.timeout.ms", "10000"));
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Transactions", "WordCount.java");
        await using ClientProcess victim = await InstanceAsync("victim");
        cluster.Add(await InstanceAsync("survivor"));
        await cluster.StartAsync("lines", "counts");
        await using CommittedReader counts = new(cluster.Bootstrap, "counts", CrashingCluster.Partitions);
        victim.KeepRunning();
        int fed = 0;

        StreamsGroupDescription before = await StableAsync(members: 2);
        Assert.All(before.Members, static member => Assert.NotEmpty(member.Assignment.StandbyTasks));
        await FeedUntilAsync(Portion);
        foreach (BrokerKind kind in (BrokerKind[])(Storm.IsOn ? [BrokerKind.Apache44, BrokerKind.Apache, BrokerKind.Barnabas] : [BrokerKind.Barnabas]))
        {
            await cluster.ReplaceAsync(1, kind);
            await FeedUntilAsync(fed + Portion);
            output.WriteLine($"{kind} has the group in epoch {(await StableAsync(members: 2)).GroupEpoch}; at first it was {before.GroupEpoch}.");
        }

        await victim.KillAsync();
        await FeedUntilAsync(fed + Portion, last: true);

        StreamsGroupMember survivor = (await StableAsync(members: 1)).Members.Single();
        Assert.Contains(survivor.ProcessId, before.Members.Select(static member => member.ProcessId));
        Assert.Equal((2 * CrashingCluster.Partitions, 0), (survivor.Assignment.ActiveTasks.Length, survivor.Assignment.StandbyTasks.Length));
        await cluster.EndClientsAsync();
        var counted = (await counts.FinishAsync()).ToLookup(static record => record.Key, static record => int.Parse(record.Value));
        var words = Enumerable.Range(0, fed).Select(Word).CountBy(static word => word);
        Assert.All(words, word => Assert.Equal(Enumerable.Range(1, word.Value), counted[word.Key]));

        static string Word(int line) => $"word{line % 31}";

        Task<ClientProcess> InstanceAsync(string name) => ApacheApplication.OfVersionAsync(
            "4.4", "kafka-streams", program, cluster.Bootstrap, Path.Combine(_directory.Path, name), "group.protocol=streams",
            "application.server=127.0.0.1:1");

        // Keeps records in flight, so that each kill finds the application at work.
        Task FeedUntilAsync(int records, bool last = false) => cluster.UntilAsync($"{records} records are committed", async () =>
        {
            if (fed < counts.Count + (3 * Step) && !(last && fed >= records))
            {
                await cluster.WriteAsync("lines", fed, Step, Word);
                fed += Step;
            }

            return counts.Count >= (last ? Math.Max(fed, records) : records);
        });

        async Task<StreamsGroupDescription> StableAsync(int members)
        {
            StreamsGroupDescription? group = null;
            await cluster.UntilAsync($"the group is stable with {members} members", async () =>
            {
                group = (await cluster.Admin.DescribeStreamsGroupsAsync([Group]))[Group] is { IsSuccess: true } found ? found.Value : null;
                return group?.State == GroupState.Stable && group.Members.Length == members;
            });
            return group!;
        }
    }
}

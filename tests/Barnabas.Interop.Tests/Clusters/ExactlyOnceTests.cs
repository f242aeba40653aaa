using Barnabas.Interop.Tests.Transactions;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>
/// Copies a topic in transactions while nodes and copiers are killed at random points. The output has each record of the input exactly once and in its order, for a
/// reader that reads along and for one that comes afterwards. With <c>./test.sh --storm</c> each copier, Apache's too, has 100,000 records on one node and on three.
/// </summary>
public sealed class ExactlyOnceTests(ITestOutputHelper output)
{
    private const string Input = "input";

    private readonly Random _random = new();

    private enum Victim
    {
        Copier,
        TransactionCoordinator,
        GroupCoordinator,
        Leader,
    }

    public static MatrixTheoryData<int, string> Runs => Storm.IsOn ? new([1, 3], ["ours", "librdkafka", "apache"]) : new([3], ["ours librdkafka"]);

    [Theory]
    [MemberData(nameof(Runs))]
    public Task Every_record_is_copied_once_while_nodes_and_copiers_die(int nodes, string copiers) => Storm.IsOn
        ? CopyAsync(nodes, [copiers], portion: 12_500, [.. Enum.GetValues<Victim>().Concat(Enum.GetValues<Victim>()).Shuffle()])
        : CopyAsync(nodes, copiers.Split(' '), portion: 2000, [Victim.TransactionCoordinator, Victim.Copier]);

    /// <summary>Gives the copiers a portion of the input for each victim, and kills it while they are at work. A copier's topic, group and transactional id have its name.</summary>
    private async Task CopyAsync(int nodes, string[] copiers, int portion, Victim[] victims)
    {
        await using CrashingCluster cluster = new(nodes, output);
        foreach (string copier in copiers)
        {
            cluster.Add(await CopierAsync(copier, cluster.Bootstrap));
        }

        await cluster.StartAsync([Input, .. copiers]);
        CommittedReader[] readers = [.. copiers.Select(copier => new CommittedReader(cluster.Bootstrap, copier, CrashingCluster.Partitions))];
        try
        {
            int written = 0;
            foreach (Victim victim in victims)
            {
                int aim = _random.Next(copiers.Length), moment = written + _random.Next(1, portion / 2);
                Task writing = cluster.WriteAsync(Input, written, portion);
                written += portion;
                await cluster.UntilReadAsync(moment, readers[aim]);
                int? node = await NodeOfAsync(cluster, victim, copiers[aim]);
                output.WriteLine($"Killing {victim} {node} with {readers[aim].Count} of {written} records copied by {copiers[aim]}");
                await (node is { } id ? cluster.CrashAsync(id, () => cluster.UntilReadAsync(written, readers)) : cluster.KillClientsAsync());
                await writing;
            }

            await cluster.UntilReadAsync(written, readers);
            await cluster.EndClientsAsync();
            await Task.WhenAll(readers.Select(reader => CrashingCluster.AssertCopyAsync(reader, written)));
        }
        finally
        {
            await Task.WhenAll(readers.Select(static reader => reader.DisposeAsync().AsTask()));
        }
    }

    private async Task<int?> NodeOfAsync(CrashingCluster cluster, Victim victim, string copier) => victim switch
    {
        Victim.TransactionCoordinator => (await cluster.Admin.DescribeTransactionsAsync([copier]))[copier].Value.CoordinatorId,
        Victim.GroupCoordinator => (await cluster.Admin.DescribeConsumerGroupsAsync([copier]))[copier].Value.Coordinator.Id,
        Victim.Leader => (await cluster.Admin.DescribeTopicsAsync([copier]))[copier].Value.Partitions[_random.Next(CrashingCluster.Partitions)].Leader?.Id ?? 1,
        _ => null,
    };

    internal static async Task<ClientProcess> CopierAsync(string name, string bootstrap)
    {
        if (name != "apache")
        {
            var here = new DirectoryInfo(AppContext.BaseDirectory);
            return new(Path.Combine(here.FullName, "..", "..", "Barnabas.Copier", here.Name, "Barnabas.Copier"), name, bootstrap, Input, name);
        }

        ApacheKafka.Require();
        string[] arguments =
        [
            "--broker-list", bootstrap, "--input-topic", Input, "--input-partition", "0", "--output-topic", name, "--consumer-group", name, "--transactional-id", name,
            "--group-mode", "--use-group-metadata", "--enable-random-aborts",
        ];
        return new("java", await JavaCommand.DescribeAsync("4.3", "256m", "org.apache.kafka.tools.TransactionalMessageCopier", arguments));
    }
}

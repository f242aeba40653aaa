namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Writes consecutive numbers to a topic with one partition, and checks them, with kcat.</summary>
internal static class NumberedRecords
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    public static async Task CreateAsync(BrokerProcess broker, string topic, string replicas, params string[] flags)
    {
        string[] create = ["--bootstrap-server", broker.Bootstrap, "--create", "--if-not-exists", "--topic", topic, "--replica-assignment", replicas];
        await Poll.UntilAsync($"{topic} is created", Bound, async () => (await broker.ToolAsync("topics", [.. create, .. flags])).ExitCode == 0);
    }

    public static async Task WriteAsync(this Cluster cluster, string topic, int first, int count) =>
        (await Tool.KcatAsync(cluster.Bootstrap, $"-P -t {topic} -X acks=all", string.Join('\n', Numbers(first, count)) + "\n")).Succeeded();

    /// <summary>A retry may double a record, because this producer is not idempotent.</summary>
    public static async Task AssertRecordsAsync(this Cluster cluster, string topic, int count) =>
        Assert.Equal(Numbers(0, count), (await Tool.KcatAsync(cluster.Bootstrap, $"-C -t {topic} -e -q")).Succeeded().Lines.Distinct());

    private static IEnumerable<string> Numbers(int first, int count) => Enumerable.Range(first, count).Select(static number => $"{number}");
}

namespace Barnabas.Tests.Processes;

/// <summary>
/// The classes of Apache Kafka as Java has them after it has loaded and checked them (-XX:SharedArchiveFile): a tool starts in half the time with them, and a broker too. They are
/// taken from a broker and tools that run once for it, and kept with the build's other products.
/// </summary>
public static class ClassArchive
{
    public const string Version = "4.3";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly Lazy<Task<string?>> Made = new(MakeAsync);

    /// <summary>Null if there is no Java compiler, without which nothing runs both in one process.</summary>
    public static Task<string?> PathAsync() => Made.Value;

    private static async Task<string?> MakeAsync()
    {
        if (!JavaProgram.CanCompile)
        {
            return null;
        }

        await JavaProgram.RequireAsync(Version);
        return await JavaCache.GetAsync("classes.jsa", RehearseAsync);
    }

    private static async Task RehearseAsync(string archive)
    {
        await using BrokerProcess broker = new(BrokerKind.Apache);
        string configuration = broker.WriteConfiguration();
        await using ToolSession tools = ToolSession.Rehearse(archive);
        (await tools.RunAsync("storage", $"format -t {BrokerProcess.ClusterId} -c {configuration}")).Succeeded();
        await tools.LaunchAsync("kafka.Kafka", configuration);
        await Poll.UntilAsync("the broker answers", Bound, () => BrokerProbe.AnswersAsync(broker.Port));
        string server = $"--bootstrap-server {broker.Bootstrap}";
        (await tools.RunAsync("topics", $"{server} --create --topic t")).Succeeded();
        (await tools.RunAsync("topics", $"{server} --describe")).Succeeded();
        (await tools.RunAsync("configs", $"{server} --describe --topic t")).Succeeded();
        (await tools.RunAsync("get-offsets", $"{server} --topic t")).Succeeded();
        (await tools.RunAsync("console-producer", $"{server} --topic t", "a\n")).Succeeded();
        foreach (string protocol in (string[])["classic", "consumer"])
        {
            string group = $"--group {protocol} --command-property group.protocol={protocol}";
            (await tools.RunAsync("console-consumer", $"{server} --topic t {group} --from-beginning --max-messages 1 --timeout-ms 30000")).Succeeded();
        }

        (await tools.RunAsync("consumer-groups", $"{server} --describe --all-groups")).Succeeded();
        (await tools.RunAsync("dump-log", $"--print-data-log --files {broker.PartitionDirectory("t", 0)}/00000000000000000000.log")).Succeeded();
    }
}

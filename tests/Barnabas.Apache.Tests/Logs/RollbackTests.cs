using System.Globalization;
using Barnabas.Storage.Tests.CrashStates;

namespace Barnabas.Apache.Tests.Logs;

/// <summary>
/// Apache Kafka opens our log directories after a clean stop, and after a crash and the replay of the journal. It finds the flushed records.
/// Its program reads lines of a topic's number, its cleanup policy and the log directories, and prints a line of <c>offset:epoch:kind</c> for each.
/// </summary>
public sealed class RollbackTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(10);

    private static IEnumerable<CrashSample> Samples => CrashSample.Draw(perOperation: Tier.Choose(6, 6, 30));

    [Fact]
    public async Task Apache_Kafka_opens_our_directories()
    {
        const string Version = "4.4";
        await JavaProgram.RequireAsync(Version);
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Apache.Tests", "Logs", "ApacheLogs.java");
        string[] arguments = await JavaCommand.DescribeAsync(Version, "512m", program);
        using var directory = new TemporaryDirectory();
        CrashSample[] samples = [.. Samples];
        string input = string.Concat(samples.Select((sample, index) => LineOf(sample, Path.Combine(directory.Path, $"{index}"))));

        string[] answers = (await Tool.RunAsync("java", arguments, input, bound: Bound)).Succeeded().Lines;

        Assert.Equal(samples.Length, answers.Length);
        string[] failures =
        [
            .. samples.Zip(answers)
                .Where(pair => IsOpened(pair.Second) ? !pair.First.IsKeptBy(BatchesOf(pair.Second)) : !ApacheLimits.MayStopApacheKafka(pair.First))
                .Select(static pair => $"{pair.First.Name}\n  {pair.Second}\n  expected {pair.First.Ledger}\n  in {pair.First.Disk}"),
        ];
        TestContext.Current.TestOutputHelper?.WriteLine($"{samples.Length} states, {answers.Count(IsOpened)} opened");
        Assert.True(failures.Length == 0, $"{failures.Length} of {samples.Length} states:\n{string.Join('\n', failures.Take(20))}");
    }

    private static bool IsOpened(string answer) => answer.StartsWith("found", StringComparison.Ordinal);

    private static string LineOf(CrashSample sample, string directory)
    {
        string policy = sample.Scenario.Config.IsCompacted ? "compact" : "delete";
        string[] directories = sample.WriteTo(directory);
        StorageProcess.ReplayJournals(directories);
        return $"{sample.Ledger.Generation}\t{policy}\t{string.Join('\t', directories)}\n";
    }

    private static StoredBatch[] BatchesOf(string answer) =>
    [
        .. from word in answer.Split(' ').Skip(1)
           let fields = word.Split(':')
           select new StoredBatch(
               long.Parse(fields[0], CultureInfo.InvariantCulture),
               int.Parse(fields[1], CultureInfo.InvariantCulture),
               Enum.Parse<StoredBatch.Kinds>(fields[2])),
    ];
}

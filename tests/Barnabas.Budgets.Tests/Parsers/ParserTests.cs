using System.Text;
using Barnabas.Fuzzing;

namespace Barnabas.Budgets.Tests.Parsers;

/// <summary>Any input gives a value or one of our own errors, in bounded time and memory.</summary>
public sealed class ParserTests
{
    /// <summary>For one input. Far above what any takes, so that only a hang fails on a busy machine.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static TheoryData<string> Targets => [.. FuzzTarget.All.Select(static target => target.Name)];

    [Theory]
    [MemberData(nameof(Targets))]
    public void Samples_are_valid(string name)
    {
        FuzzTarget target = FuzzTarget.Named(name)!;
        Assert.NotEmpty(target.Samples);
        Assert.All(target.Samples, sample => Assert.True(target.Check(sample)));
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task Mutated_input_is_accepted_or_refused(string name)
    {
        FuzzTarget target = FuzzTarget.Named(name)!;
        Mutator mutator = new(target, seed: 1);
        HashSet<bool> verdicts = [];
        for (int left = Tier.Choose(300, 600, 20_000); left > 0; left--)
        {
            verdicts.Add(await CheckAsync(target, mutator.Next()));
        }

        // Otherwise the mutations test only one side of the parser.
        Assert.Equal([false, true], verdicts.Order());
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task Long_input_stays_within_the_budget(string name)
    {
        FuzzTarget target = FuzzTarget.Named(name)!;
        Mutator mutator = new(target, seed: 2);
        for (int left = Tier.Choose(25, 50, 1000); left > 0; left--)
        {
            await CheckAsync(target, mutator.NextLong(50_000));
        }
    }

    [Theory]
    [InlineData("jks", "jks-damaged-public-key.bin")]
    [InlineData("pem", "pem-two-spaces-in-a-label.bin")]
    [InlineData("rules", "rules-surrogate-pair.bin")]
    public void Input_that_the_fuzzer_found_keeps_the_contract(string name, string file) =>
        Assert.Null(Record.Exception(() => FuzzTarget.Named(name)!.Check(File.ReadAllBytes(Path.Combine(Repository.Root, "tests", "Barnabas.Budgets.Tests", "Parsers", "Found", file)))));

    [Fact]
    public void Rule_with_a_long_literal_stays_within_the_budget() =>
        Assert.True(FuzzTarget.Named("rules")!.Check(Encoding.UTF8.GetBytes($"RULE:^CN={new string('a', 50_000)}$/x/")));

    private static async Task<bool> CheckAsync(FuzzTarget target, byte[] input)
    {
        try
        {
            return await Task.Run(() => target.Check(input)).WaitAsync(Timeout);
        }
        catch (Exception fault)
        {
            string path = Path.Combine(AppContext.BaseDirectory, $"{target.Name}.failed");
            await File.WriteAllBytesAsync(path, input);
            throw new InvalidOperationException($"The {target.Name} parser fails on the input in {path}.", fault);
        }
    }
}

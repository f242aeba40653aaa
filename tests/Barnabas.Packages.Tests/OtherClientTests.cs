namespace Barnabas.Packages.Tests;

/// <summary>The manual's examples with other people's libraries: clients on the test broker, and the logins of hosted services.</summary>
public sealed class OtherClientTests(PackedPackages packages)
{
    [Theory]
    [InlineData("other-clients", "WithConfluent")]
    [InlineData("other-clients", "WithWolverine")]
    [InlineData("other-clients", "WithStreamiz")]
    [InlineData("totals", "HourlyTotals")]
    [InlineData("hosted-kafka", "ConfluentCloud")]
    [InlineData("hosted-kafka", "EventHubs")]
    [InlineData("hosted-kafka", "Msk")]
    public void Page_shows_the_file_that_runs(string page, string file) => Assert.Contains(
        $"```cs\n{Repository.Read($"tests/packages/OtherClients/{file}.cs")}```\n",
        Repository.Read($"docs/develop/{page}.md"),
        StringComparison.Ordinal);

    [Fact]
    public async Task Examples_run_against_the_test_broker()
    {
        await packages.CacheOtherPackagesAsync("OtherClients");
        string program = await packages.MakeAsync("OtherClients", "build");

        string printed = await DotNet.RunAsync(program, Path.GetDirectoryName(program)!, []);

        string[] expected =
        [
            "> Confluent.Kafka: a book", "> Wolverine: a lamp", "> Streamiz: A PEN",
            "> Windows: bakery 2026-03-01 09:00:00Z 250, bakery 2026-03-01 09:00:00Z 650, bakery 2026-03-01 10:00:00Z 70, bakery 2026-03-01 09:00:00Z 651",
            "> API key: orders-0@0", "> OAuth: orders-0@1", "> Event Hubs: orders-0@2", "> MSK: orders-0@3",
        ];
        Assert.Equal(expected, printed.ReplaceLineEndings("\n").Split('\n').Where(static line => line.StartsWith("> ", StringComparison.Ordinal)));
    }
}

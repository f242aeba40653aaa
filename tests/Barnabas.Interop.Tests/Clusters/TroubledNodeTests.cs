namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Every ordinary client in every ordinary trouble of one node, as benchmarks/sick.sh measures and judges it.</summary>
public sealed class TroubledNodeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(30);

    [Fact]
    public async Task No_client_is_worse_off_than_with_the_last_release()
    {
        Storm.Require();
        Tool.RequirePython("confluent_kafka");
        Assert.SkipUnless(Tool.OnPath("cc"), "There is no C compiler (Debian: gcc).");
        (await NetworkNamespace.CreateAsync()).Dispose();

        string last = await Release.Last.BuildAsync();
        string flavour = new DirectoryInfo(AppContext.BaseDirectory).Name;
        Dictionary<string, string> variables = new()
        {
            ["CLIENT_LOAD"] = Path.Combine(Repository.Root, "artifacts", "bin", "Barnabas.ClientLoad", flavour, "barnabas-client-load"),
        };
        ToolResult result = await Tool.RunAsync(
            Path.Combine(Repository.Root, "benchmarks", "sick.sh"),
            ["--judge", $"{Release.Last.Version}={last}", $"this build={BrokerProcess.Executable()}"],
            environment: variables,
            bound: Bound);

        output.WriteLine(result.Succeeded().Out);
    }
}

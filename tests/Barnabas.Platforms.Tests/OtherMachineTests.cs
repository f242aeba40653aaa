using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

/// <summary>The cheap tests of other projects, once more as other people's machines run them.</summary>
public sealed class OtherMachineTests
{
    [Theory]
    [InlineData("Barnabas.Network.Tests")]
    [InlineData("Barnabas.Storage.Tests")]
    public Task Tests_pass_without_the_paths_for_Linux_and_without_TLS_1_3(string project) =>
        AssertPassAsync(project, ["BARNABAS_PORTABLE=1", $"OPENSSL_CONF={Repository.Root}/tests/runner/without-tls-1.3.cnf"], []);

    /// <summary>The packages run in the user's culture. Turkish has other capitals for "i", and Swedish has another minus sign.</summary>
    [Theory]
    [InlineData("tr-TR")]
    [InlineData("sv-SE")]
    public Task Tests_of_the_client_pass_in_a_culture(string culture)
    {
        // Settings and serializers read and write text. Only the storm also repeats the tests of timeouts and retries.
        string[] filter = Storm.IsOn ? [] : ["-method", "*.Tests.Configuration.*", "-method", "*.Tests.Serialization.*"];
        string[] variables = ["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0", $"LC_ALL={culture}"];
        return AssertPassAsync("Barnabas.Client.Tests", variables, ["-culture", culture, .. filter]);
    }

    private static async Task AssertPassAsync(string project, string[] variables, string[] arguments)
    {
        string tests = Path.Combine(Repository.Root, "artifacts", "bin", project, new DirectoryInfo(AppContext.BaseDirectory).Name, project);

        // With -longRunning, the output names a test that hangs.
        string[] flags = ["-noColor", "-noLogo", "-longRunning", "120", "-trait-", "cost=slow"];
        string[] command = ["--unset=BARNABAS_ALL", "--unset=BARNABAS_STORM", .. variables, tests, .. flags, .. arguments];

        ToolResult result = await Tool.RunAsync("env", command, bound: Platform.Bound);

        Assert.Matches(@"Total: [1-9]\d*, Errors: 0, Failed: 0,", result.Succeeded().Out);
    }
}

using System.Text.Json;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Acls;

public sealed class AclsToolTests
{
    [Fact]
    public async Task Acls_are_added_listed_and_removed_as_by_Apaches_tool()
    {
        await using var cluster = await StartAsync();
        const string Roles = "--allow-principal User:by-{by} --producer --consumer --idempotent --topic orders --group billing --transactional-id till";

        await SameAsync(cluster, "add-roles", $"--add {Roles}");
        await SameAsync(
            cluster, "add-prefixed", "--add --deny-principal User:by-{by} --deny-host 127.0.0.2 --deny-host 127.0.0.3 --operation read --operation DescribeConfigs --topic ord --resource-pattern-type PREFIXED");
        await UntilAsync(cluster, "--principal User:by-ours", 12);
        await SameAsync(cluster, "add-again", "--add --allow-principal User:by-{by} --operation Read --group billing");
        await SameAsync(cluster, "list-match", "--list --topic orders --resource-pattern-type match --principal User:by-{by}");
        await SameAsync(cluster, "remove", $"--remove --force {Roles}");
        await UntilAsync(cluster, "--principal User:by-ours", 4);

        // With a single ACL, the order of the lines is compared too.
        await Comparison.SameAsync(cluster, "acls-add", "acls", "--add --allow-principal User:alice --user-principal User:by-{by}");
        await UntilAsync(cluster, "--user-principal User:by-ours", 1);
        await Comparison.SameAsync(cluster, "acls-list", "acls", "--list --user-principal User:by-{by}");
    }

    [Fact]
    public async Task Only_what_the_user_confirms_is_removed()
    {
        await using var cluster = await StartAsync();
        (await RunAsync(cluster, "--add --allow-principal User:alice --topic a --topic b --cluster kafka-cluster")).Succeeded();
        await UntilAsync(cluster, "", 3);

        Assert.Contains("nothing was removed; --force", (await RunAsync(cluster, "--remove --topic a --topic b", "y\n")).Failed().Error);
        Assert.Contains("No ACL was removed", (await RunAsync(cluster, "--remove --force --topic a --allow-principal User:alice --operation Read")).Succeeded().Error);
        (await RunAsync(cluster, "--remove --topic a --topic b", "n\ny\n")).Succeeded();

        await UntilAsync(cluster, "--topic b", 0);
        await UntilAsync(cluster, "--cluster --topic a", 2);
    }

    [Fact]
    public async Task A_no_break_space_stays_in_a_name()
    {
        await using var cluster = await StartAsync();
        string added = (await RunAsync(cluster, "--add --allow-principal User:alice\u00A0 --group billing\u00A0")).Succeeded().Out;

        Assert.Contains("User:alice\u00A0", added, StringComparison.Ordinal);
        Assert.Contains("billing\u00A0", added, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_without_an_authorizer_is_told_how_to_get_one()
    {
        await using var cluster = ToolsCluster.Empty();
        await cluster.InitializeAsync();
        Assert.Contains("authorizer.class.name=", (await RunAsync(cluster, "--list")).Failed().Error);
    }

    [Theory]
    [InlineData("--topic t", "Exactly one of --list, --add, --remove")]
    [InlineData("--add --topic t", "--add needs --allow-principal or --deny-principal")]
    [InlineData("--add --allow-principal User:a", "The resource is missing")]
    [InlineData("--add --allow-principal alice --topic t", "such as User:alice")]
    [InlineData("--add --allow-principal User:a --group g --operation Write", "for a GROUP it is one of All, Read,")]
    [InlineData("--add --allow-principal User:a --topic t --resource-pattern-type match", "literal or prefixed")]
    [InlineData("--add --allow-principal User:a --consumer --topic t", "--consumer needs --group")]
    [InlineData("--add --deny-principal User:a --producer --topic t", "--deny-principal cannot be used with --producer")]
    [InlineData("--remove --force --topic t --allow-host 127.0.0.2", "--allow-host needs --allow-principal")]
    [InlineData("--remove --force --topic t --principal User:a", "--principal cannot be used with --remove")]
    public async Task Wrong_flags_are_refused(string arguments, string sentence) => Assert.Contains(sentence, (await OurTool.RunAsync("acls", arguments)).Failed().Error);

    private static async Task<ToolsCluster> StartAsync()
    {
        var cluster = ToolsCluster.Empty(ToolsCluster.Authorizer);
        await cluster.InitializeAsync();
        return cluster;
    }

    private static Task UntilAsync(ToolsCluster cluster, string filter, int count) => Until.ReachedAsync(
        $"{count} ACLs match {filter}", async () => JsonDocument.Parse((await RunAsync(cluster, $"--list --output json {filter}")).Succeeded().Out).RootElement.GetArrayLength() == count);

    private static Task<ToolResult> SameAsync(ToolsCluster cluster, string name, string arguments) => Comparison.SameAsync(cluster, $"acls-{name}", "acls", arguments, shape: Sorted);

    /// <summary>Apache's tool prints in the order of hash tables, so each entry is put behind its heading and the lines are sorted.</summary>
    private static string Sorted(string text)
    {
        string heading = "";
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(line => line[0] == '(' ? $"{heading} {line}" : heading = line);
        return string.Join('\n', lines.Order(StringComparer.Ordinal)) + "\n";
    }

    private static Task<ToolResult> RunAsync(ToolsCluster cluster, string arguments, string input = "") => OurTool.RunAsync("acls", $"--bootstrap-server {cluster.BootstrapServers} {arguments}", input);
}

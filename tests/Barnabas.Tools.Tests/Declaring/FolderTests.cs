using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>Who owns the files of a folder, and what comes through standard input.</summary>
[Slow]
public sealed class FolderTests : PipelineTests
{
    private const string Nothing = "Nothing to change.\n";

    [Theory]
    [InlineData("agency.yaml")]
    [InlineData("outside/agency.YML")]
    [InlineData("agency.json")]
    public async Task A_deleted_file_is_a_removal(string name)
    {
        Write("teams/checkout.yaml", Team("checkout"));
        Write("teams/outside/README.md", "not for apply");
        Write("teams/cluster.schema.json", "not for apply");
        Write("teams/.github/workflow.yaml", "not for apply");
        string agency = Write($"teams/{name}", Team("agency"));
        (await RunAsync("teams")).Succeeded();
        Assert.Equal(3, (await AclsOfAsync("agency")).Length);

        File.Delete(agency);
        ToolResult plan = await RunAsync("teams/", "--dry-run");
        Assert.Equal(2, plan.ExitCode);
        Assert.Contains("keep   topic agency.events", plan.Out);
        (await RunAsync("teams")).Succeeded();

        Assert.Empty(await AclsOfAsync("agency"));
        Assert.DoesNotContain(Image.Scram.Credentials.Keys, static key => key.User == "agency");
        Assert.NotNull(Image.Topics.Find("agency.events"));
        Assert.Equal(new ToolResult(0, Nothing, ""), await RunAsync("teams", "--dry-run"));
    }

    [Fact]
    public async Task A_folder_takes_over_the_records_of_its_files_and_each_can_still_be_applied_alone()
    {
        Write("teams/checkout.yaml", Team("checkout"));
        string agency = Write("teams/agency.yaml", $"owner: ads\n{Team("agency")}");
        (await RunAsync("teams/checkout.yaml", $"{agency} --yes")).Succeeded();

        Assert.Equal(Nothing, (await RunAsync("teams")).Succeeded().Out);
        Assert.Equal(Nothing, (await RunAsync("teams/agency.yaml")).Succeeded().Out);

        File.Delete(agency);
        Assert.Contains("teams/ads", (await RunAsync("teams/checkout.yaml")).Succeeded().Error);
        Assert.NotEmpty(await AclsOfAsync("agency"));
        (await RunAsync("teams")).Succeeded();
        Assert.Empty(await AclsOfAsync("agency"));
    }

    [Fact]
    public async Task A_renamed_file_changes_nothing_and_a_renamed_folder_needs_its_earlier_name()
    {
        Write("teams/b.yaml", Team("shop"));
        (await RunAsync("teams")).Succeeded();
        File.Move(Home.Combine("teams/b.yaml"), Home.Combine("teams/c.yaml"));
        Assert.Equal(Nothing, (await RunAsync("teams")).Succeeded().Out);

        Directory.Move(Home.Combine("teams"), Home.Combine("clone"));
        Assert.Contains("--owner teams", (await RunAsync("clone")).Failed().Error);
        Assert.Equal(Nothing, (await RunAsync("clone", "--owner teams --yes")).Succeeded().Out);
    }

    [Theory]
    [InlineData("build-1", "--owner build-1", "build-2", "--owner build-1 --yes")]
    [InlineData("build-1/rights.yaml", "by itself", "build-2/rights.yaml", "--yes")]
    public async Task A_file_under_another_path_does_not_leave_a_removed_right_to_its_earlier_owner(
        string first, string remedy, string second, string flags)
    {
        const string Kept = "{ user: eve, topic: kept, operations: [Read] }";
        Write("build-1/rights.yaml", $"acls: [{Kept}, {{ user: eve, topic: removed, operations: [Read] }}]");
        Write("build-2/rights.yaml", $"acls: [{Kept}]");
        (await RunAsync(first)).Succeeded();

        Assert.Contains(remedy, (await RunAsync("build-2")).Failed().Error);
        (await RunAsync(second, flags)).Succeeded();

        Assert.Equal(["kept"], await AclsOfAsync("eve"));
    }

    [Fact]
    public async Task A_subfolder_that_is_not_checked_out_is_no_removal()
    {
        Write("teams/checkout.yaml", Team("checkout"));
        string agency = Write("teams/outside/agency.yaml", Team("agency"));
        string outside = Path.GetDirectoryName(agency)!;
        (await RunAsync("teams")).Succeeded();

        File.Delete(agency);
        Assert.Contains("is empty", (await RunAsync("teams")).Failed().Error);

        Directory.Delete(outside);
        if (!OperatingSystem.IsWindows())
        {
            File.CreateSymbolicLink(outside, Home.Combine("missing"));
            Assert.Contains("Repair the link", (await RunAsync("teams")).Failed().Error);
            File.Delete(outside);
        }

        Assert.Equal(3, (await AclsOfAsync("agency")).Length);
        (await RunAsync("teams")).Succeeded();
        Assert.Empty(await AclsOfAsync("agency"));
    }

    [Fact]
    public async Task Folders_do_not_undo_each_other()
    {
        Write("one/kafka/shop.yaml", Team("shop"));
        Write("two/kafka/stock.yaml", Team("stock"));
        Write("mail/shop.yaml", Team("mail"));
        (await RunAsync("one/kafka")).Succeeded();
        (await RunAsync("mail")).Succeeded();

        Assert.Contains("If another folder has that name", (await RunAsync("two/kafka")).Failed().Error);
        (await RunAsync("two/kafka", "--owner stock --yes")).Succeeded();
        Assert.Equal(3, (await AclsOfAsync("shop")).Length);

        File.Delete(Home.Combine("mail/shop.yaml"));
        Assert.Contains("has no .yaml", (await RunAsync("mail", Forced)).Failed().Error);
    }

    [Fact]
    public async Task Standard_input_needs_an_owner_whom_other_runs_name_and_can_release()
    {
        Assert.Contains("--owner", (await Admin.TryAsync("apply - --yes", Team("shop"))).Failed().Error);
        await Admin.RunAsync("apply - --owner shop --yes", Team("shop"));

        ToolResult other = await Admin.TryAsync("apply - --yes", $"owner: stock\n{Team("stock")}");
        Assert.Contains("these owners have declared: shop.", other.Succeeded().Error);
        Assert.Equal(3, (await AclsOfAsync("shop")).Length);

        await Admin.RunAsync("apply - --owner shop --yes --allow-mass-removal", "topics: []");
        Assert.Empty(await AclsOfAsync("shop"));
        Assert.Equal(new ToolResult(0, Nothing, ""), await Admin.TryAsync("apply - --owner stock --dry-run", Team("stock")));
    }

    private static string Team(string name) => $$"""
        teams: { {{name}}: { users: [{{name}}] } }
        users: { {{name}}: {} }
        topics: [{ name: {{name}}.events }]
        """;

    private Task<ToolResult> RunAsync(string path, string flags = "--yes") => Admin.TryAsync($"apply {Home.Combine(path)} {flags}");
}

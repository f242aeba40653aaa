using System.Text.RegularExpressions;
using Barnabas.Broker.Configuration;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.SecureClusters;

/// <summary>The steps of docs/operate/install.md fit the unit, and the folders that the commands write.</summary>
public sealed class SystemdStepsTests : IDisposable
{
    private static readonly string Page = Repository.Read("docs/operate/install.md").ReplaceLineEndings("\n");
    private static readonly string Unit = Repository.Read("packaging/barnabas.service").ReplaceLineEndings("\n");
    private static readonly string User = Find(Unit, "User=(.+)");
    private static readonly string State = $"/var/lib/{Find(Unit, "StateDirectory=(.+)")}";

    private readonly TemporaryDirectory _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Node_from_cluster_init_has_its_data_where_the_service_may_write()
    {
        string prod = _machine.Combine("prod");
        var init = (await OurTool.RunAsync("cluster", ["init", prod, "--hosts", "a,b,c"])).Succeeded();
        var added = (await OurTool.RunAsync("cluster", ["add-node", prod, "--host", "d"])).Succeeded();
        string steps = Section("A node from `cluster init`");
        string folder = Find(steps, "sudo mv -T node-1 (.+)");

        Directory.CreateDirectory(OnMachine(State));
        Directory.Move(Path.Combine(prod, "node-1"), OnMachine(folder));
        string settings = Find(steps, "ExecStart=\nExecStart=/opt/barnabas/libs/barnabas server start (.+)");
        var configuration = BrokerConfiguration.Load(OnMachine(settings));

        string data = Path.GetFullPath(Assert.Single(configuration.LogDirs));
        Assert.StartsWith(OnMachine(State) + Path.DirectorySeparatorChar, data);
        Assert.True(File.Exists(Path.Combine(data, "meta.properties")));
        Assert.True(File.Exists(OnMachine(Find(steps, "sudo mv node-1.pem (.+)"))));
        Assert.Contains($"sudo chown -R {User}: {folder}\n", steps);
        Assert.Contains($"sudo chown {User}: node-1.pem\n", steps);
        Assert.All(
            [init.Out, added.Out, Repository.Read("docs/security/README.md")],
            static text => Assert.Contains("operate/install.md#a-node-from-cluster-init", text));
    }

    [Fact]
    public void Reload_restarts_the_node_only_after_the_check_of_its_own_file() => Assert.All([Unit, Page], static text =>
    {
        string check = Find(text, "ExecStart=(.+ server start .+)").Replace(" server start ", " server check ", StringComparison.Ordinal);

        Assert.Contains($"\nExecReload={check}\nExecReload=+systemctl --no-block restart %n\n", text);
    });

    [Fact]
    public void Only_root_and_the_service_may_read_the_settings()
    {
        string settings = Find(Unit, "ExecStart=.* server start (.+)");

        Assert.Equal($"-D -m 640 -g {User}", Find(Page, $"sudo install (.+) /opt/barnabas/config/server.properties {settings}"));
    }

    [Fact]
    public void Only_the_service_and_its_group_may_read_the_data()
    {
        Assert.Equal(("0750", "0027"), (Find(Unit, "StateDirectoryMode=(.+)"), Find(Unit, "UMask=(.+)")));
        Assert.Equal($"-m 750 -o {User} -g {User}", Find(Page, $"sudo install -d (.+) {State}"));
        Assert.Equal(State, Find(Page, $"sudo useradd .* --home-dir (.+) {User}"));
    }

    [Fact]
    public void Node_is_formatted_as_the_user_and_in_the_directory_of_the_service()
    {
        string directory = Find(Unit, "WorkingDirectory=(.+)").Replace("%S", "/var/lib", StringComparison.Ordinal);

        Assert.Contains(
            $"sudo -u {User} env -C {directory} /opt/barnabas/bin/barnabas storage format ",
            Section("A node that you format yourself"));
    }

    private static string Section(string heading) => Find(Page, $"### {heading}\n(?s:(.*?))\n##.*");

    /// <summary>The first group of the only match, which consists of whole lines.</summary>
    private static string Find(string text, string lines) =>
        Assert.Single(Regex.Matches(text, $"^{lines}$", RegexOptions.Multiline)).Groups[1].Value;

    private string OnMachine(string path) => Path.GetFullPath(Path.Combine(_machine.Path, path.TrimStart('/')));
}

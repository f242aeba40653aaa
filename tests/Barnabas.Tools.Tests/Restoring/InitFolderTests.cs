using Barnabas.Cli.Restoring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

public sealed class InitFolderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_that_are_added_after_a_restore_get_the_new_cluster_id(bool hasMoved)
    {
        const string NewId = "tUhPDcXgTYqq51kyxS8Cjg";
        using var directory = new TemporaryDirectory();
        string root = Path.Combine(directory.Path, "prod");
        (await OurTool.RunAsync("cluster", ["init", root, "--hosts", "a,b,c"])).Succeeded();
        string folder = Path.Combine(hasMoved ? directory.Path : root, "node-1");
        if (hasMoved)
        {
            Directory.Move(Path.Combine(root, "node-1"), folder);
        }

        string? note = InitFolder.AfterRestore(Path.Combine(folder, "server.properties"), 1, NewId);
        if (hasMoved)
        {
            Assert.Contains($"cluster set-id DIRECTORY --cluster-id {NewId}", note);
            (await OurTool.RunAsync("cluster", ["set-id", root, "--cluster-id", NewId])).Succeeded();
        }

        (await OurTool.RunAsync("cluster", ["add-node", root, "--host", "d"])).Succeeded();
        Assert.Contains($"cluster.id={NewId}", await File.ReadAllTextAsync(Path.Combine(root, "node-4", "data", "meta.properties")));
    }
}

using Barnabas.Cli.LocalClusters;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary>
/// The directory of <c>cluster init</c>. The nodes' folders move away, so its folder <c>authority</c> has all that later
/// commands need. Stateless.
/// </summary>
internal sealed class ClusterDirectory(string root)
{
    public const string ProfileName = "admin.properties";
    public const string SettingsName = "server.properties";

    private const string KeyName = "ca.key";
    private const string IdName = "cluster-id";
    private const string TokenName = "metrics-token";

    public string Root => root;

    public string AuthorityFolder => Path.Combine(root, "authority");

    public static string NameOf(int node) => $"node-{node}";

    public string FolderOf(int node) => Path.Combine(root, NameOf(node));

    public (ClusterPlan Plan, Authority Authority) Read()
    {
        try
        {
            int count = Math.Max(ClusterPlan.Controllers, Directory.GetFiles(AuthorityFolder, "*.host").Length);
            NodeHost[] hosts = [.. Enumerable.Range(1, count).Select(node => NodeHost.Parse(Text(HostName(node))))];
            var plan = new ClusterPlan(Text(IdName).Trim(), Text(TokenName).Trim(), hosts);
            return (plan, new Authority(Text(ClusterPlan.TrustStore), Text(KeyName)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{root} cannot be read as the directory of 'cluster init': {e.Message}", e);
        }

        string Text(string name) => File.ReadAllText(Path.Combine(AuthorityFolder, name));
    }

    public void AddAuthority(NewFiles files, ClusterPlan plan, Authority authority)
    {
        files.AddFolder(AuthorityFolder);
        files.Add(AuthorityFolder, KeyName, authority.Key);
        files.Add(AuthorityFolder, ClusterPlan.TrustStore, authority.Certificate);
        files.Add(AuthorityFolder, IdName, $"{plan.Id}\n");
        files.Add(AuthorityFolder, TokenName, $"{plan.MetricsToken}\n");
    }

    /// <summary>A restored cluster has a new id.</summary>
    public void SetId(string clusterId) => File.WriteAllText(Path.Combine(AuthorityFolder, IdName), $"{clusterId}\n");

    public void AddHost(NewFiles files, ClusterPlan plan, int node) => files.Add(AuthorityFolder, HostName(node), $"{plan.HostOf(node)}\n");

    /// <summary>The <paramref name="users"/> count only if this node becomes the cluster's first active controller.</summary>
    public void AddNode(NewFiles files, ClusterPlan plan, Authority authority, int node, ToolContext context, params VersionedRecord[] users)
    {
        string folder = FolderOf(node);
        files.AddFolder(folder);
        files.Add(folder, SettingsName, plan.SettingsOf(node));
        files.Add(folder, ClusterPlan.KeyStore, authority.Issue(plan.HostOf(node), context.Time.GetUtcNow()));
        files.Add(folder, ClusterPlan.TrustStore, authority.Certificate);
        files.AddFolder(Path.GetFullPath(Path.Combine(folder, ClusterPlan.Data)), data => ClusterFiles.Format(data, node, plan.Id, context, users));
    }

    public void MarkAsReplacement(int node) =>
        ReplacementMark.Write(FileDisk.Instance, Path.GetFullPath(Path.Combine(FolderOf(node), ClusterPlan.Data)));

    private static string HostName(int node) => $"{NameOf(node)}.host";
}

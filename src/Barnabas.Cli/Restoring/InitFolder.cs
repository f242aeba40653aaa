using Barnabas.Cli.SecureClusters;

namespace Barnabas.Cli.Restoring;

/// <summary>Keeps the directory of <c>cluster init</c> working: <c>cluster add-node</c> formats new nodes with its cluster id. Stateless.</summary>
internal static class InitFolder
{
    /// <summary>Records the new id if the node's folder is still in that directory. Returns what the operator must know, or null.</summary>
    public static string? AfterRestore(string configuration, int nodeId, string clusterId)
    {
        string folder = Path.GetDirectoryName(Path.GetFullPath(configuration))!;
        string trusted = Path.Combine(folder, ClusterPlan.TrustStore);
        if (!File.Exists(trusted) || !File.Exists(Path.Combine(folder, ClusterPlan.KeyStore)))
        {
            return null;
        }

        string advice = $"If the cluster is from cluster init, run barnabas cluster set-id DIRECTORY --cluster-id {clusterId} "
            + "where that directory is, so that cluster add-node keeps working.";
        var directory = new ClusterDirectory(Path.GetDirectoryName(folder) ?? folder);
        string authority = Path.Combine(directory.AuthorityFolder, ClusterPlan.TrustStore);
        try
        {
            if (folder != directory.FolderOf(nodeId) || !File.Exists(authority) || File.ReadAllText(authority) != File.ReadAllText(trusted))
            {
                return advice;
            }

            directory.SetId(clusterId);
            return $"{directory.AuthorityFolder} now has the new cluster id, for cluster add-node.";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"{failure.Message} {advice}";
        }
    }
}

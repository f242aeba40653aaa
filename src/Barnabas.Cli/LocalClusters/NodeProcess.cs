using System.Globalization;
using Barnabas.Cli.Processes;

namespace Barnabas.Cli.LocalClusters;

/// <summary>
/// The process of a node in the background. Its id is kept in a file and may belong to any other program by now, so the process counts only if it is a broker
/// with the node's own configuration file. Stateless.
/// </summary>
/// <param name="pidFile">Keeps the process id.</param>
/// <param name="configuration">The full path of the node's configuration file.</param>
internal sealed class NodeProcess(string pidFile, string configuration)
{
    /// <summary>The node's process, or null if it is not running.</summary>
    public ServerProcess? Running =>
        File.Exists(pidFile) && int.TryParse(File.ReadAllText(pidFile).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int id)
        && ProcessTable.OfThisMachine.Find(id) is { } server && server.HasFile(configuration) ? server : null;

    public int? Id => Running?.Id;

    /// <summary>Starts the node, which appends to the log.</summary>
    public Daemon Start(string log)
    {
        var daemon = Daemon.Start(["server", "start", configuration], log);
        File.WriteAllText(pidFile, daemon.Id.ToString(CultureInfo.InvariantCulture) + "\n");
        return daemon;
    }
}

using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// An operator who reads a node's log. If the stray that a reassignment has left keeps the replica from returning, the
/// operator removes that stray, as the error advises. Every other stray stays, and so does one that may have committed records.
/// </summary>
internal sealed class LeftoverStrays
{
    private const string Kept = "is not assigned to this broker: its files are kept in ";
    private const string Ending = "-stray";

    private readonly List<string> _paths = [];

    public void OnWarning(IDisk disk, string text, Exception? failure)
    {
        if (text.Split(Kept) is [_, var rest] && rest.Split(Ending) is [var stem, _, ..])
        {
            _paths.Add(stem + Ending);
        }

        if (failure is IOException { Message: var message } && message.Contains("were set aside in", StringComparison.Ordinal))
        {
            _paths.FindAll(path => message.Contains(path, StringComparison.Ordinal) && IsDispensable(disk, path)).ForEach(disk.DeleteDirectory);
        }
    }

    private static bool IsDispensable(IDisk disk, string path) =>
        disk.DirectoryExists(path) && !disk.Files(path).Any(static name => name is Salvage.CommittedMarker or Salvage.UncleanMarker);
}

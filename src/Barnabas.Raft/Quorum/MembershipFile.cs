using System.Globalization;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>Keeps the <see cref="Membership"/> beside the metadata log, so that it outlasts the log. Stateless.</summary>
internal static class MembershipFile
{
    public const string FileName = "quorum-voter";

    private const string Explanation = "# This controller has voted. If it loses its metadata log, it copies the log before it votes again.";
    private const string DirectoryKey = "directory.id=";
    private const string PartnerKey = "only.other.voter=";

    /// <summary>Returns null if there is no file, or the directory has been formatted again. A damaged file still counts.</summary>
    public static Membership? Read(IDisk disk, string logDirectory, Guid directoryId)
    {
        string path = Path.Combine(logDirectory, FileName);
        if (!disk.FileExists(path))
        {
            return null;
        }

        // A line that was cut off may name another node.
        string[] lines = disk.ReadText(path).Split('\n', StringSplitOptions.TrimEntries)[..^1];
        return KafkaUuid.TryParse(ValueOf(DirectoryKey), out Guid id) && id != directoryId
            ? null
            : new Membership(int.TryParse(ValueOf(PartnerKey), CultureInfo.InvariantCulture, out int partner) ? partner : null);

        string? ValueOf(string key) => Array.Find(lines, line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..];
    }

    public static void Save(IDisk disk, string logDirectory, Guid directoryId, Membership membership)
    {
        string partner = membership.Partner is { } id ? $"{PartnerKey}{id}\n" : "";
        disk.ReplaceFile(Path.Combine(logDirectory, FileName), $"{Explanation}\n{DirectoryKey}{KafkaUuid.ToText(directoryId)}\n{partner}");
    }
}

using System.Globalization;
using System.Text.Json;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// <c>.kafka_cleanshutdown</c>: the marker that a clean shutdown leaves in a log directory for the next start. Contains the broker epoch. Stateless.
/// </summary>
internal static class CleanShutdownFile
{
    public const string FileName = ".kafka_cleanshutdown";

    private const int Version = 0;
    private const long UnknownEpoch = -1;

    public static bool Exists(IDisk disk, string directory) => disk.FileExists(Path.Combine(directory, FileName));

    public static void Write(IDisk disk, string directory, long brokerEpoch) => disk.ReplaceFile(
        Path.Combine(directory, FileName),
        string.Create(CultureInfo.InvariantCulture, $"{{\"version\":{Version},\"brokerEpoch\":{brokerEpoch}}}"));

    /// <summary>Returns the broker epoch in the file, or -1 if there is none (older brokers left the file empty).</summary>
    public static long ReadBrokerEpoch(IDisk disk, string directory)
    {
        try
        {
            using JsonDocument json = JsonDocument.Parse(disk.ReadFile(Path.Combine(directory, FileName)));
            return json.RootElement.ValueKind == JsonValueKind.Object
                && json.RootElement.TryGetProperty("brokerEpoch", out JsonElement epoch)
                && long.TryParse(epoch.ToString(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
                    ? value
                    : UnknownEpoch;
        }
        catch (JsonException)
        {
            return UnknownEpoch;
        }
    }

    public static void Delete(IDisk disk, string directory)
    {
        disk.DeleteFile(Path.Combine(directory, FileName));
        new LogSyncer(disk, directory).SyncDirectory(directory);
    }
}

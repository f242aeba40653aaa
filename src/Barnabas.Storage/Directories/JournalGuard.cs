using System.Text;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// Makes other software refuse a log directory whose journal may have the only copy of some records. The guard is a
/// suffix of the version in <c>meta.properties</c>. Apache Kafka and release 0.10.0 read that file before any log, and
/// print a version that they do not know, so the suffix says what to do. Stateless.
/// </summary>
internal static class JournalGuard
{
    public const string Suffix = " after barnabas storage replay-journal";

    private const string Line = $"\n{MetaProperties.VersionKey}=";

    /// <exception cref="IOException">The file cannot be read.</exception>
    public static bool IsRaised(IDisk disk, string directory) =>
        Read(disk, PathIn(directory))?.GetValueOrDefault(MetaProperties.VersionKey) is { } version
        && version != Unguarded(version);

    /// <summary>Raises the guard, atomically and durably. Does nothing in a directory that is not formatted.</summary>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public static void Raise(IDisk disk, LogSyncer syncer, string directory) => Set(disk, syncer, directory, Suffix);

    /// <summary>Lowers the guard, atomically and durably. Needs one free block.</summary>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public static void Lower(IDisk disk, LogSyncer syncer, string directory) => Set(disk, syncer, directory, "");

    /// <summary>Returns the version that the file has without the guard.</summary>
    public static string Unguarded(string version) =>
        version.EndsWith(Suffix, StringComparison.Ordinal) ? version[..^Suffix.Length] : version;

    private static void Set(IDisk disk, LogSyncer syncer, string directory, string suffix)
    {
        string path = PathIn(directory);
        if (Read(disk, path) is not { } properties
            || !properties.TryGetValue(MetaProperties.VersionKey, out string? version)
            || version == Unguarded(version) + suffix)
        {
            return;
        }

        // Latin-1 maps each byte to a character, so all other lines stay as they are.
        string wanted = Unguarded(version) + suffix;
        string text = "\n" + Encoding.Latin1.GetString(disk.ReadFile(path));
        text = text.Replace(Line + version, Line + wanted, StringComparison.Ordinal);
        byte[] content = Encoding.Latin1.GetBytes(text[1..]);

        properties[MetaProperties.VersionKey] = wanted;
        Dictionary<string, string> edited = PropertiesFile.Parse(content, path);
        if (edited.Count != properties.Count || edited.Except(properties).Any())
        {
            // Somebody has spelled the line in another of the ways that Java allows.
            content = PropertiesFile.Format(properties);
        }

        syncer.Replace(path, content);
    }

    private static Dictionary<string, string>? Read(IDisk disk, string path)
    {
        try
        {
            return disk.FileExists(path) ? PropertiesFile.Read(disk, path) : null;
        }
        catch (InvalidDataException malformed)
        {
            throw new IOException(malformed.Message, malformed);
        }
    }

    private static string PathIn(string directory) => Path.Combine(directory, MetaProperties.FileName);
}

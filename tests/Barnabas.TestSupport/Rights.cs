namespace Barnabas.Tests;

/// <summary>The rights of files on Unix. Each method skips its test on Windows.</summary>
public static class Rights
{
    private const UnixFileMode OfOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    public static UnixFileMode Of(string path)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Files inherit their rights on Windows.");
        return OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(path);
    }

    /// <summary>Everything below a directory that has any right for others.</summary>
    public static string[] GivenToOthers(string directory) =>
        [.. Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories).Where(static path => (Of(path) & OfOthers) != 0)];

    /// <summary>The files that a user can read who is neither their owner nor in their group.</summary>
    public static string[] ReadableByOthers(string directory) => !Of(directory).HasFlag(UnixFileMode.OtherExecute) ? [] :
    [
        .. Directory.GetFiles(directory).Where(static path => Of(path).HasFlag(UnixFileMode.OtherRead)),
        .. Directory.GetDirectories(directory).SelectMany(ReadableByOthers),
    ];

    /// <summary>Lets everybody read a directory and its content, as other software leaves them with the usual umask.</summary>
    public static void OpenToOthers(string directory)
    {
        foreach (string path in Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories).Append(directory))
        {
            UnixFileMode open = Of(path) | UnixFileMode.OtherRead | (Directory.Exists(path) ? UnixFileMode.OtherExecute : default);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, open);
            }
        }
    }
}

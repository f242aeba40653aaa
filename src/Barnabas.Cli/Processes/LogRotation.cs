using System.Globalization;
using System.IO.Compression;

namespace Barnabas.Cli.Processes;

/// <summary>
/// Compresses the content of a large log into a file with the time in its name. It copies and
/// truncates, because the runtime and other servers hold the log open. Thread-safe, also across processes.
/// </summary>
/// <param name="log">The file that gets this process's output.</param>
/// <param name="maxBytes">The size above which it is rotated.</param>
/// <param name="maxFiles">How many earlier files stay.</param>
/// <param name="time">Names the files.</param>
internal sealed class LogRotation(string log, long maxBytes, int maxFiles, TimeProvider time)
{
    private const string FilesVariable = "BARNABAS_LOG_FILES";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const long MaxBytes = 100 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Rotates the log until the result is disposed. Returns null if the user has turned that off.</summary>
    public static IDisposable? Start(string log, TimeProvider time)
    {
        // The log may be an audit trail, so only its owner decides that some of it can go.
        int files = int.MaxValue;
        if (Environment.GetEnvironmentVariable(FilesVariable) is { Length: > 0 } text
            && !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out files))
        {
            Console.Error.WriteLine($"The log is not rotated, because {FilesVariable} is not a number of files: {text}");
        }

        var rotation = new LogRotation(log, MaxBytes, files, time);
        return files == 0 ? null : time.CreateTimer(_ => rotation.RotateIfLarge(Console.Out), null, Interval, Interval);
    }

    /// <param name="writer">The synchronized writer of the log, which waits while the last lines are moved.</param>
    public void RotateIfLarge(TextWriter writer)
    {
        try
        {
            if (new FileInfo(log) is { Exists: true } file && file.Length > maxBytes)
            {
                Rotate(writer);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            writer.WriteLine($"This log could not be rotated, which is tried again in a minute: {failure.Message}");
        }
    }

    private void Rotate(TextWriter writer)
    {
        using var turn = new FileStream($"{log}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        using var source = new FileStream(log, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        if (source.Length <= maxBytes)
        {
            return;
        }

        // First, because the copy needs the space.
        DeleteOldest();
        string path = $"{log}.{time.GetUtcNow().ToString(TimeFormat, CultureInfo.InvariantCulture)}.gz";
        using var copy = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.Delete, bufferSize: 0);
        try
        {
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, File.GetUnixFileMode(log));
            }

            using var compressed = new GZipStream(copy, CompressionLevel.Optimal, leaveOpen: true);
            source.CopyTo(compressed);
            lock (writer)
            {
                source.CopyTo(compressed);
                compressed.Close();
                source.SetLength(0);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            File.Delete(path);
            throw;
        }
    }

    private void DeleteOldest()
    {
        var options = new EnumerationOptions { MatchType = MatchType.Simple, AttributesToSkip = FileAttributes.None };
        string[] earlier = Directory.GetFiles(Path.GetDirectoryName(log)!, $"{Path.GetFileName(log)}.????????T??????Z.gz", options);
        foreach (string path in earlier.OrderDescending(StringComparer.Ordinal).Skip(maxFiles - 1))
        {
            File.Delete(path);
        }
    }
}

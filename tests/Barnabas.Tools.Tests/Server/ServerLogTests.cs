using System.IO.Compression;
using Barnabas.Cli.Processes;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Tools.Tests.Server;

public sealed class ServerLogTests
{
    [Fact]
    public void Large_log_is_rotated_and_only_the_oldest_rotations_are_deleted()
    {
        using var directory = new TemporaryDirectory();
        string log = Path.Combine(directory.Path, "server.out");
        File.WriteAllText($"{log}.1", "of logrotate");
        var time = new FakeTimeProvider();
        var rotation = new LogRotation(log, maxBytes: 3, maxFiles: 2, time);
        using var errors = new StringWriter();

        foreach (string text in new[] { "first", "a", "second", "third", "b" })
        {
            File.AppendAllText(log, text);
            time.Advance(TimeSpan.FromMinutes(1));
            rotation.RotateIfLarge(errors);
        }

        var contents = Directory.GetFiles(directory.Path).Order(StringComparer.Ordinal).Select(Read);
        Assert.Equal(["b", "of logrotate", "asecond", "third", ""], contents);
        Assert.Empty(errors.ToString());
    }

    [Fact]
    public void Entries_that_a_full_disk_refused_are_counted_in_the_log()
    {
        using var file = new FillingWriter { IsFull = true };
        using var log = new ForgivingWriter(file);

        log.WriteLine("one");
        log.Write("two");
        file.IsFull = false;
        log.Write("three");

        Assert.Equal("\nEntries that could not be written to this log: 2 (full)\nthree", file.ToString().ReplaceLineEndings("\n"));
    }

    private static string Read(string path)
    {
        using Stream file = File.OpenRead(path);
        using var reader = new StreamReader(Path.GetExtension(path) == ".gz" ? new GZipStream(file, CompressionMode.Decompress) : file);
        return reader.ReadToEnd();
    }

    private sealed class FillingWriter : StringWriter
    {
        public bool IsFull { get; set; }

        public override void Write(ReadOnlySpan<char> buffer) => Write(buffer.ToString());

        public override void Write(string? value) => base.Write(IsFull ? throw new IOException("full") : value);
    }
}

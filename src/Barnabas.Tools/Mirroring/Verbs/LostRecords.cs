using System.Buffers;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Consuming;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>
/// The file for the records of one partition that <c>rejoin</c> gives up, in the form that <c>produce --input json</c> reads.
/// It is created with the first record, under a name that is free. Owned by one task.
/// </summary>
internal sealed class LostRecords(string directory, TopicPartition partition, Action<FileStream> sync) : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly JsonRecordFormatter _formatter = new(new Dictionary<string, string>(), isForTerminal: false);
    private readonly ArrayBufferWriter<byte> _lines = new();
    private FileStream? _file;

    /// <summary>Creates the directory, and makes sure that a file can be written and synced there.</summary>
    /// <exception cref="ToolException">It cannot.</exception>
    public static void Prepare(string directory, Action<FileStream> sync) => Guarded(directory, () =>
    {
        Directory.CreateDirectory(directory);
        using FileStream probe = CreateNew(directory, ".probe", FileOptions.DeleteOnClose);
        probe.WriteByte(0);
        sync(probe);
    });

    /// <exception cref="ToolException">The file cannot be written.</exception>
    public void Add(in Record record)
    {
        List<Header> headers = [];
        foreach (RecordHeader header in record.Headers)
        {
            headers.Add(new Header(Encoding.UTF8.GetString(header.KeyUtf8.Span), header.Value?.ToArray()));
        }

        var line = new ConsumerRecord<byte[]?, byte[]?>
        {
            TopicPartition = partition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            TimestampType = TimestampType.CreateTime,
            LeaderEpoch = null,
            SerializedKeySize = record.Key?.Length ?? -1,
            SerializedValueSize = record.Value?.Length ?? -1,
            Key = record.Key?.ToArray(),
            Value = record.Value?.ToArray(),
            Headers = headers,
        };
        _formatter.Write(line, _lines);
        if (_lines.WrittenCount >= BufferBytes)
        {
            Guarded(directory, Flush);
        }
    }

    /// <summary>Makes the records durable, and returns the file's path; null if there were no records.</summary>
    /// <exception cref="ToolException">The file cannot be written.</exception>
    public string? Complete()
    {
        if (_file is not null || _lines.WrittenCount > 0)
        {
            Guarded(directory, () =>
            {
                Flush();
                sync(_file!);
            });
        }

        return _file?.Name;
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>The file has no buffer, so closing it cannot fail.</summary>
    private static FileStream CreateNew(string directory, string name, FileOptions options)
    {
        string path = Path.Combine(directory, $"{name}.jsonl");
        for (int attempt = 2; Path.Exists(path); attempt++)
        {
            path = Path.Combine(directory, $"{name}.{attempt}.jsonl");
        }

        return new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.Read, bufferSize: 0, options);
    }

    public static void Guarded(string directory, Action write)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot save records in {directory}, so nothing was deleted: {e.Message}", e);
        }
    }

    private void Flush()
    {
        _file ??= CreateNew(directory, $"{partition}", FileOptions.None);
        _file.Write(_lines.WrittenSpan);
        _lines.ResetWrittenCount();
    }
}

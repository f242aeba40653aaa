using System.Buffers.Binary;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// What a scan of a segment knows when it reaches a durable batch boundary, so that recovery can begin there. This is the
/// content of a <see cref="NoteKind.Resume"/> note. Immutable.
/// </summary>
/// <param name="Note">Names the segment, the offset and the position.</param>
/// <param name="TopicId">The topic of the log.</param>
/// <param name="MaxTimestamp">See <see cref="LogSegment.MaxTimestamp"/>.</param>
/// <param name="Files">What the files of the segment contain up to the point.</param>
/// <param name="Epochs">The leader epochs that begin below the point.</param>
/// <param name="Producers">The result of <see cref="ProducerStateManager.Export"/>.</param>
internal sealed record ResumePoint(
    LogNote Note,
    Guid TopicId,
    (long Timestamp, long Offset) MaxTimestamp,
    SegmentPrefix Files,
    EpochEntry[] Epochs,
    byte[] Producers)
{
    private const int Version = 1;
    private const int TopicIdBytes = 16;

    /// <summary>Returns null if the file is missing, damaged, of another topic, or was written under another name.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static ResumePoint? Read(IDisk disk, string directory, LogNote note, Guid topicId)
    {
        byte[] bytes;
        try
        {
            bytes = disk.ReadFile(Path.Combine(directory, note.FileName));
        }
        catch (FileNotFoundException)
        {
            // In Apache Kafka, .deleted files are garbage, so operators remove them.
            return null;
        }

        int length = bytes.Length - sizeof(uint);
        if (length <= 0 || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(length)) != Crc32C.Compute(bytes.AsSpan(0, length)))
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes, 0, length));
        if (reader.ReadInt32() != Version || reader.ReadString() != note.FileName || new Guid(reader.ReadBytes(TopicIdBytes)) != topicId)
        {
            return null;
        }

        (long, long) maxTimestamp = (reader.ReadInt64(), reader.ReadInt64());
        SegmentPrefix files = SegmentPrefix.Read(reader);
        var epochs = new EpochEntry[reader.ReadInt32()];
        for (int i = 0; i < epochs.Length; i++)
        {
            epochs[i] = new EpochEntry(reader.ReadInt32(), reader.ReadInt64());
        }

        return new ResumePoint(note, topicId, maxTimestamp, files, epochs, reader.ReadBytes(reader.ReadInt32()));
    }

    public byte[] ToBytes()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Version);
        writer.Write(Note.FileName);
        writer.Write(TopicId.ToByteArray());
        writer.Write(MaxTimestamp.Timestamp);
        writer.Write(MaxTimestamp.Offset);
        Files.Write(writer);
        writer.Write(Epochs.Length);
        foreach (EpochEntry entry in Epochs)
        {
            writer.Write(entry.Epoch);
            writer.Write(entry.StartOffset);
        }

        writer.Write(Producers.Length);
        writer.Write(Producers);
        writer.Write(Crc32C.Compute(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    /// <summary>Whether the segment still has the indexes and the last batches that it had when the point was saved.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool Fits(LogSegment segment, ScanBuffer buffer) =>
        segment.BaseOffset == Note.From && SegmentPrefix.Of(segment, Note, Files.IndexBytes, known: default, buffer) == Files;
}

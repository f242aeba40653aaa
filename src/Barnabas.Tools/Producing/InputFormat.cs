using System.Text;
using Barnabas.Client.Records;
using Barnabas.Operations.Records;

namespace Barnabas.Tools.Producing;

/// <summary>How the input of <c>barnabas produce</c> becomes records. Immutable.</summary>
internal sealed class InputFormat(string form, TextWriter error)
{
    public const string Lines = "lines", Json = "json", Whole = "whole";

    private readonly bool _isWhole = form == Whole;

    public bool IsJson { get; } = form == Json;

    /// <summary>The key of every record.</summary>
    public byte[]? Key { get; init; }

    /// <summary>Added to every record.</summary>
    public Headers? Headers { get; init; }

    public byte[]? KeySeparator { get; init; }

    public byte[]? NullMarker { get; init; }

    public bool KeepsBlankEnd { get; init; }

    /// <summary>A whole file keeps every byte, also what looks like a byte order mark.</summary>
    public RecordInput Open(Stream stream) => _isWhole ? new RecordInput(stream) : RecordInput.Open(stream);

    /// <summary>Null at the end of the input.</summary>
    /// <exception cref="FormatException">The record is refused.</exception>
    public ProducerRecord<byte[]?, byte[]?>? Next(RecordInput input, RecordImport import)
    {
        if (IsJson)
        {
            return NextJson(input, import);
        }

        if ((_isWhole ? input.ReadAll() : input.ReadLine()) is not { } line)
        {
            return null;
        }

        bool isBlankTombstone = NullMarker is [] && KeySeparator is null;
        if (line is [] && input.Line > 1 && !KeepsBlankEnd && !isBlankTombstone && input.IsAtEnd())
        {
            error.WriteLine("The blank last line is not sent; --raw sends it as an empty record.");
            return null;
        }

        if (KeySeparator is null)
        {
            return import.Prepare(Key, OrNull(line), Headers);
        }

        int end = line.AsSpan().IndexOf(KeySeparator);
        return end >= 0
            ? import.Prepare(OrNull(line[..end]), OrNull(line[(end + KeySeparator.Length)..]), Headers)
            : throw new FormatException($"it lacks the key separator '{Encoding.UTF8.GetString(KeySeparator)}'.");
    }

    private byte[]? OrNull(byte[] text) => NullMarker is not null && text.AsSpan().SequenceEqual(NullMarker) ? null : text;

    private ProducerRecord<byte[]?, byte[]?>? NextJson(RecordInput input, RecordImport import)
    {
        using var json = input.ReadJson();
        if (json is null)
        {
            return null;
        }

        ExportRecord record = JsonRecords.Read(json.RootElement);
        if (Headers is not null)
        {
            var added = Headers.Select(static header => (header.Key, new ExportPart(header.Value)));
            record = record with { Headers = [.. record.Headers, .. added] };
        }

        return import.Prepare(Key is null ? record : record with { Key = new ExportPart(Key), KeyHash = null });
    }
}

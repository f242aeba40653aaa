using System.Text;
using System.Text.Json;
using Barnabas.Client.Records;
using Barnabas.Operations.Records;

namespace Barnabas.Tools.Producing;

/// <summary>How the input of <c>barnabas produce</c> becomes records. Owned by one thread.</summary>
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

    public EventKey? KeyField { get; init; }

    public EventTime? TimestampField { get; init; }

    public byte[]? NullMarker { get; init; }

    public bool KeepsBytes { get; init; }

    public bool MayHaveKeys => IsJson || Key is not null || KeySeparator is not null || KeyField is not null;

    public bool MayHaveTimestamps => IsJson || TimestampField is not null;

    private JsonRecords Exports => field ??= new JsonRecords();

    private (string Key, ExportPart Value)[] AddedHeaders =>
        field ??= [.. (Headers ?? []).Select(static header => (header.Key, new ExportPart(header.Value)))];

    /// <summary>A whole file keeps every byte.</summary>
    public RecordInput Open(Stream stream) => _isWhole ? new RecordInput(stream) : RecordInput.Open(stream, KeepsBytes);

    /// <summary>Sends the next record. Returns false at the end of the input.</summary>
    /// <exception cref="FormatException">The record is refused.</exception>
    public bool SendNext(RecordInput input, RecordSender sender, SentRecords sent)
    {
        if (IsJson)
        {
            return SendJson(input, sender, sent);
        }

        if ((_isWhole ? input.ReadAll() : input.ReadLine()) is not { } line)
        {
            return false;
        }

        if (KeyField is not null || TimestampField is not null)
        {
            if (line.AsSpan().ContainsAnyExcept(" \t\r"u8))
            {
                sender.Send(EventOf(line, sender), sent.CallbacksOf(input.Line));
            }

            return true;
        }

        // Without the separator, a blank line cannot be a record.
        if (KeySeparator is not null && !line.AsSpan().ContainsAnyExcept((byte)' ') && line.AsSpan().IndexOf(KeySeparator) < 0
            && input.Line > 1 && input.HasOnlyBlankLinesLeft())
        {
            return false;
        }

        bool isBlankTombstone = NullMarker is [] && KeySeparator is null;
        if (line is [] && input.Line > 1 && !KeepsBytes && !isBlankTombstone && input.IsAtEnd())
        {
            error.WriteLine("The blank last line is not sent; --raw sends it as an empty record.");
            return false;
        }

        if (!_isWhole && !isBlankTombstone && !line.AsSpan().ContainsAnyExcept(" \t"u8) && OrNull(line) is not null && sender.NeedsJson())
        {
            return true;
        }

        if (KeySeparator is null)
        {
            sender.Send(Key, OrNull(line), Headers, sent.CallbacksOf(input.Line));
            return true;
        }

        int end = line.AsSpan().IndexOf(KeySeparator);
        if (end < 0)
        {
            throw new FormatException($"it lacks the key separator '{Encoding.UTF8.GetString(KeySeparator)}'.");
        }

        sender.Send(OrNull(line[..end]), OrNull(line[(end + KeySeparator.Length)..]), Headers, sent.CallbacksOf(input.Line));
        return true;
    }

    private byte[]? OrNull(byte[] text) => NullMarker is not null && text.AsSpan().SequenceEqual(NullMarker) ? null : text;

    /// <summary>The value is the unchanged line.</summary>
    private ExportRecord EventOf(byte[] line, RecordSender sender)
    {
        bool hasKeySchema = KeyField is not null && sender.KeysUseSchema();
        try
        {
            using var json = JsonDocument.Parse(line, SchemaCodec.Parsing);
            ExportPart key = KeyField?.Of(json.RootElement, hasKeySchema) ?? new ExportPart(Key);
            return new ExportRecord(key, new ExportPart(line), AddedHeaders) { Timestamp = TimestampField?.Of(json.RootElement) };
        }
        catch (JsonException e)
        {
            throw RecordInput.NotJson(e);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException("one of its strings is not valid Unicode.", e);
        }
    }

    private bool SendJson(RecordInput input, RecordSender sender, SentRecords sent)
    {
        using var json = input.ReadJson();
        if (json is null)
        {
            return false;
        }

        ExportRecord record = Exports.Read(json.RootElement);
        if (Headers is not null)
        {
            record = record with { Headers = [.. record.Headers, .. AddedHeaders] };
        }

        sender.Send(Key is null ? record : record with { Key = new ExportPart(Key), KeyHash = null }, sent.CallbacksOf(input.Line));
        return true;
    }
}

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

    public bool KeepsBytes { get; init; }

    public bool MayHaveKeys => IsJson || Key is not null || KeySeparator is not null;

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
            sender.Send(Key, OrNull(line), Headers, sent.CallbackOf(input.Line));
            return true;
        }

        int end = line.AsSpan().IndexOf(KeySeparator);
        if (end < 0)
        {
            throw new FormatException($"it lacks the key separator '{Encoding.UTF8.GetString(KeySeparator)}'.");
        }

        sender.Send(OrNull(line[..end]), OrNull(line[(end + KeySeparator.Length)..]), Headers, sent.CallbackOf(input.Line));
        return true;
    }

    private byte[]? OrNull(byte[] text) => NullMarker is not null && text.AsSpan().SequenceEqual(NullMarker) ? null : text;

    private bool SendJson(RecordInput input, RecordSender sender, SentRecords sent)
    {
        using var json = input.ReadJson();
        if (json is null)
        {
            return false;
        }

        ExportRecord record = JsonRecords.Read(json.RootElement);
        if (Headers is not null)
        {
            var added = Headers.Select(static header => (header.Key, new ExportPart(header.Value)));
            record = record with { Headers = [.. record.Headers, .. added] };
        }

        sender.Send(Key is null ? record : record with { Key = new ExportPart(Key), KeyHash = null }, sent.CallbackOf(input.Line));
        return true;
    }
}

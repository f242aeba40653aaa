using System.Buffers;
using System.Text.Json;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Records;
using static Barnabas.Operations.Filters.FilterToken;

namespace Barnabas.Operations.Filters;

/// <summary>
/// Conditions joined by AND, OR, NOT and parentheses, such as <c>timeout key:eu- (.total>100 OR header.source=web)</c>. A space means AND. There are no scripts
/// or patterns, so the cost of a record depends only on its size. Immutable once constructed.
/// </summary>
internal sealed class RecordFilter
{
    private const int MaxText = 1000, MaxConditions = 16, MaxDepth = 16;

    private readonly string _text;
    private readonly Queue<FilterToken> _tokens;
    private readonly Condition? _root;

    /// <param name="text">The conditions; may be empty.</param>
    /// <exception cref="OperationException">The filter is not understood. The message says where and why.</exception>
    public RecordFilter(string text)
    {
        _text = text;
        _tokens = new(text.Length > MaxText ? throw TooLarge() : FilterLexer.Read(text));
        if (_tokens.Count(static token => token.Condition is not null) > MaxConditions)
        {
            throw TooLarge();
        }

        _root = _tokens.Count == 0 ? null : ReadOr(null, 0);
        if (_tokens.TryPeek(out var stray))
        {
            throw Refuse(stray, "This parenthesis closes nothing.");
        }

        ReadsOnlyKeys = _root is null;
    }

    /// <summary>Joins several filters by AND. Each is read alone, so an OR or a quote never reaches into the next.</summary>
    /// <param name="texts">The filters.</param>
    /// <param name="key">Adds the condition <c>key="…"</c>, for a key with any characters.</param>
    /// <exception cref="OperationException">A filter is not understood.</exception>
    public RecordFilter(IEnumerable<string> texts, string? key)
        : this("")
    {
        Condition[] filters = [.. texts.Select(static text => new RecordFilter(text)._root).OfType<Condition>()];
        Condition[] all = key is null ? filters : [HasKey(key), .. filters];
        ReadsOnlyKeys = filters is [];
        _root = all is [] ? null : Condition.All(all);
    }

    public bool ReadsOnlyKeys { get; }

    /// <summary>The filter in words, so that the user can see how it was understood. Null if it is empty.</summary>
    public string? Meaning => _root?.Meaning;

    public Verdict Judge(RecordView record) => _root?.Judge(record) ?? Verdict.Yes;

    /// <summary>Whether no record with this record's key can match, whatever its value and headers are.</summary>
    public bool ExcludesKey(RecordView record) => _root?.JudgeKey(record) == Verdict.No;

    private static OperationException TooLarge() => new($"A filter may have at most {MaxConditions} conditions and {MaxText} characters.");

    /// <summary>A decoded key also matches as JSON, whatever the spaces and escapes, and with the quotes of a string.</summary>
    private static Condition HasKey(string key)
    {
        Condition exact = new FilterTarget("key", isKey: true, header: null, field: null).Compare("=", key, isQuoted: true);
        var json = new ArrayBufferWriter<byte>();
        try
        {
            using var writer = new Utf8JsonWriter(json, SchemaCodec.Readable);
            JsonElement.Parse(key, SchemaCodec.Parsing).WriteTo(writer);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return exact;
        }

        return new Condition(
            record => record.Key.IsDecoded && record.Key.Json.SequenceEqual(json.WrittenSpan) ? Verdict.Yes : exact.Judge(record), exact.Meaning);
    }

    private Condition ReadOr(FilterToken? after, int depth)
    {
        List<Condition> choices = [ReadAnd(after, depth)];
        while (Take(Kinds.Or) is { } or)
        {
            choices.Add(ReadAnd(or, depth));
        }

        return Condition.Any([.. choices]);
    }

    private Condition ReadAnd(FilterToken? after, int depth)
    {
        List<Condition> all = [ReadOne(after, depth)];
        while (_tokens.TryPeek(out var next) && next.Kind is not (Kinds.Or or Kinds.Close))
        {
            all.Add(ReadOne(Take(Kinds.And), depth));
        }

        return Condition.All([.. all]);
    }

    private Condition ReadOne(FilterToken? after, int depth)
    {
        if (!_tokens.TryDequeue(out var token))
        {
            throw Refuse(after!, $"A condition must follow {after!.Text}. To search for the text itself, put it in quotes.");
        }

        if (depth > MaxDepth)
        {
            throw Refuse(token, $"Parentheses and NOT may nest at most {MaxDepth} deep.");
        }

        switch (token.Kind)
        {
            case Kinds.Not:
                return Condition.Not(ReadOne(token, depth + 1));
            case Kinds.Open:
                var inner = ReadOr(token, depth + 1);
                return Take(Kinds.Close) is null ? throw Refuse(token, "This parenthesis is not closed.") : inner;
            default:
                return token.Condition ?? throw Refuse(token, $"A condition must come before {token.Text}. To search for the text itself, put it in quotes.");
        }
    }

    private FilterToken? Take(Kinds kind) => _tokens.TryPeek(out var next) && next.Kind == kind ? _tokens.Dequeue() : null;

    private OperationException Refuse(FilterToken token, string reason) => FilterLexer.Refuse(_text, token.At, reason);
}

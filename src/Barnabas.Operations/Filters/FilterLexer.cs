using System.Text.RegularExpressions;
using static Barnabas.Operations.Filters.FilterToken;

namespace Barnabas.Operations.Filters;

/// <summary>
/// Splits a filter into tokens. People paste pieces of records, such as <c>not found (404)</c> or <c>"id":77,</c>, so a character or a word is syntax only
/// where it cannot be meant as text. Used once.
/// </summary>
internal sealed partial class FilterLexer
{
    private const int ExcerptLength = 20;
    private const string NoSuchOperator = "There is no such operator. Use : (contains), =, !=, <, <=, >, >= or IS NULL.";

    private const string Quoted = """(?:"[^"]*"|'[^']*')""";
    private const string Steps = $$"""(?>(?:(?<=[.\[]){{Quoted}}|[^\s:=!<>])+)""";
    private const string Subject =
        $$"""(?<subject>header\.(?<header>{{Steps}})|(?<part>key|value)(?<path>[.\[]{{Steps}})?|\$(?<path>[.\[]{{Steps}})|(?<path>\.{{Steps}}))""";
    private const string Test = $$"""{{Subject}}(?:\s*(?<sign>!=|<=|>=|==|[:=<>])|(?i:\s+is(?<not>\s+not)?\s+null)(?![^\s)]))""";
    private const string Joint = $$"""(?:&&|\|\|)(?=[\s!(]*{{Test}})""";

    private readonly string _text;

    /// <summary>Parentheses group only in a filter that has a use for that. In any other they are text.</summary>
    private readonly bool _hasGroups;
    private int _at;

    private FilterLexer(string text)
    {
        _text = text;
        string unquoted = QuotedText().Replace(text, "x");
        _hasGroups = Grouping().IsMatch(unquoted) || (SmallKeyword().IsMatch(unquoted) && AnyTest().IsMatch(unquoted));
    }

    public static List<FilterToken> Read(string text)
    {
        List<FilterToken> tokens = [];
        for (var lexer = new FilterLexer(text); lexer.SkipSpace();)
        {
            tokens.Add(lexer.ReadToken());
        }

        PromoteSmallKeywords(tokens);
        return tokens.Exists(static token => token.Kind is Kinds.And or Kinds.Or or Kinds.Not)
            && tokens.Find(static token => token.Kind == Kinds.Text && token.Text.ToUpperInvariant() is "AND" or "OR" or "NOT") is { } unclear
                ? throw Refuse(text, unclear.At, $"Write {unclear.Text} in capitals if it is an operator, and in quotes if it is a word to search for.")
                : tokens;
    }

    public static OperationException Refuse(string text, int at, string reason)
    {
        string excerpt = text.Length - at > ExcerptLength ? $"{text.AsSpan(at, ExcerptLength)}…" : text[at..];
        return new($"The filter is not understood at character {at + 1}, “{excerpt}”. {reason}");
    }

    /// <summary>"and", "or" and "not" in small letters are operators next to a comparison or a group, and words among words.</summary>
    private static void PromoteSmallKeywords(List<FilterToken> tokens)
    {
        for (int i = tokens.Count - 2; i >= 0; i--)
        {
            bool precedes = tokens[i + 1].Kind is Kinds.Comparison or Kinds.Open or Kinds.Not;
            bool joins = i > 0 && (precedes || tokens[i - 1].Kind is Kinds.Comparison or Kinds.Close);
            Kinds? kind = tokens[i].Text.ToUpperInvariant() switch
            {
                "NOT" when precedes => Kinds.Not,
                "AND" when joins => Kinds.And,
                "OR" when joins => Kinds.Or,
                _ => null,
            };
            if (kind is not null)
            {
                tokens[i] = tokens[i] with { Kind = kind.Value, Condition = null };
            }
        }
    }

    private bool SkipSpace()
    {
        _at = _text.Length - _text.AsSpan(_at).TrimStart().Length;
        return _at < _text.Length;
    }

    private FilterToken ReadToken()
    {
        int start = _at;
        if (_hasGroups && _text[_at] is '(' or ')')
        {
            return new(_text[_at] == '(' ? Kinds.Open : Kinds.Close, _at, _text[start..++_at]);
        }

        if (Take(Operator()) is { Value: var word })
        {
            return new(word switch { "AND" or "&&" => Kinds.And, "OR" or "||" => Kinds.Or, _ => Kinds.Not }, start, word);
        }

        if (Take(NextTest()) is { } test)
        {
            var comparison = ReadComparison(test);
            return new(Kinds.Comparison, start, _text[start.._at], comparison);
        }

        if (Take(ForeignTest()) is { } foreign)
        {
            throw Refuse(_text, foreign.Groups["sign"].Index, $"{NoSuchOperator} For several values, join comparisons with OR.");
        }

        if (_hasGroups && Take(SmallKeywordBeforeGroup()) is { Value: var small })
        {
            return new(Kinds.Text, start, small, Condition.Text(small));
        }

        string text = ReadOperand(out bool isQuoted);
        var condition = Condition.Text(text);
        if (!isQuoted && FieldWithoutDot().IsMatch(text))
        {
            condition = condition with { Meaning = $"{condition.Meaning} (to compare a field, write .{text})" };
        }

        return new(Kinds.Text, start, _text[start.._at], condition);
    }

    private Condition ReadComparison(Match test)
    {
        var (sign, path, header) = (test.Groups["sign"], test.Groups["path"], test.Groups["header"]);
        var target = new FilterTarget(
            test.Groups["subject"].Value,
            test.Groups["part"].Value == "key",
            header.Success ? JsonField.Unquote(header.Value) : null,
            path.Success ? JsonField.Parse(path.Value, (at, reason) => Refuse(_text, path.Index + at, reason)) : null);
        if (!sign.Success)
        {
            return target.IsNull(test.Groups["not"].Success);
        }

        if (ForeignSign().IsMatch(_text, sign.Index))
        {
            throw Refuse(_text, sign.Index, $"{NoSuchOperator} Quote a value that begins with such a sign.");
        }

        // In ".state = OR" the word is a value, and in ".state= OR …" the value is missing.
        bool isLopsided = !char.IsWhiteSpace(_text[sign.Index - 1]) && _at < _text.Length && char.IsWhiteSpace(_text[_at]);
        if (!SkipSpace() || (_hasGroups && _text[_at] == ')') || (isLopsided && Operator().IsMatch(_text, _at)))
        {
            throw Refuse(_text, test.Index, $"A value must follow {sign.Value}. Write \"\" for an empty one, or quote the whole text to search for it.");
        }

        int start = _at;
        string operand = ReadOperand(out bool isQuoted);
        return !isQuoted && operand is ['"' or '\'', ..] && operand.IndexOf(operand[0], 1) < 0
            ? throw Refuse(_text, start, "This quote is not closed. A value that contains one kind of quotes goes in the other kind.")
            : target.Compare(sign.Value, operand, isQuoted);
    }

    /// <summary>Quotes count only around a whole operand, and have no escapes. Parentheses that a word opens belong to it.</summary>
    private string ReadOperand(out bool isQuoted)
    {
        int start = _at, close = _text[_at] is '"' or '\'' ? _text.IndexOf(_text[_at], _at + 1) : -1;
        isQuoted = close > 0 && EndsOperand(close + 1, 0);
        if (isQuoted)
        {
            _at = close + 1;
            return _text[(start + 1)..close];
        }

        int depth = 0;
        do
        {
            depth += _text[_at] switch { '(' => 1, ')' => -1, _ => 0 };
        }
        while (!EndsOperand(++_at, depth));
        return _text[start.._at];
    }

    private bool EndsOperand(int at, int depth) =>
        at == _text.Length || char.IsWhiteSpace(_text[at]) || (_hasGroups && depth == 0 && _text[at] == ')') || NextJoint().IsMatch(_text, at);

    private Match? Take(Regex pattern)
    {
        var match = pattern.Match(_text, _at);
        _at += match.Length;
        return match.Success ? match : null;
    }

    [GeneratedRegex($$"""\G{{Test}}""")]
    private static partial Regex NextTest();

    [GeneratedRegex($$"""(?<![^\s(!]){{Test}}""")]
    private static partial Regex AnyTest();

    [GeneratedRegex($$"""\G{{Joint}}""")]
    private static partial Regex NextJoint();

    [GeneratedRegex($$"""\G(?:(?:AND|OR|NOT|&&|\|\|)(?![^\s()])|{{Joint}}|!(?=[\s!(]*{{Test}}))""")]
    private static partial Regex Operator();

    /// <summary>An operator in capitals, or a comparison within parentheses.</summary>
    [GeneratedRegex($$"""(?<![^\s()])(?:AND|OR|NOT|&&|\|\|)(?![^\s()])|(?<![^\s(!&|])\([^()]*?(?<=[\s(!]){{Test}}""")]
    private static partial Regex Grouping();

    [GeneratedRegex(@"(?<![^\s()])(?:and|or|not)(?![^\s(])", RegexOptions.IgnoreCase)]
    private static partial Regex SmallKeyword();

    [GeneratedRegex(@"\G(?:and|or|not)(?=\()", RegexOptions.IgnoreCase)]
    private static partial Regex SmallKeywordBeforeGroup();

    [GeneratedRegex($$"""(?<![^\s(:=<>]){{Quoted}}(?![^\s)])""")]
    private static partial Regex QuotedText();

    /// <summary>A field and an operator of SQL, jq or another console.</summary>
    [GeneratedRegex(
        @"\G(?:key|value|header|\$)?\.[^\s:=!<>~]+(?:\s*(?<sign>!?~)|\s+(?<sign>(?:not\s+)?(?:in|i?like|between|contains|matches))[\s(]+\S)",
        RegexOptions.IgnoreCase)]
    private static partial Regex ForeignTest();

    [GeneratedRegex(@"\G(?:===|!==|=~|<>|=>|=<[\s\d-])")]
    private static partial Regex ForeignSign();

    [GeneratedRegex(@"^\p{L}[\w.\[\]-]*(?:!=|[=<>]=?)[^=]")]
    private static partial Regex FieldWithoutDot();
}

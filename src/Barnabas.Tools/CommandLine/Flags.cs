using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;

namespace Barnabas.Tools.CommandLine;

/// <summary>Creates flags in the forms that Kafka's tools use. Stateless.</summary>
internal static class Flags
{
    /// <summary>A flag without a value.</summary>
    public static Option<bool> Switch(string name, string description) => new(name) { Description = description, Arity = ArgumentArity.Zero };

    public static Option<string?> Text(string name, string valueName, string description) => new(name)
    {
        Description = description,
        HelpName = valueName,
        Arity = ArgumentArity.ExactlyOne,
    };

    /// <summary>A flag with an optional value, which defaults to an empty string.</summary>
    public static Option<string?> TextOrNothing(string name, string valueName, string description) => new(name)
    {
        Description = description,
        HelpName = valueName,
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = static result => result.Tokens is [var token] ? token.Value : "",
    };

    /// <summary>A flag that may be repeated, with one value each time.</summary>
    public static Option<string[]> Texts(string name, string valueName, string description) => new(name)
    {
        Description = description,
        HelpName = valueName,
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = false,
    };

    /// <summary>A flag that may be followed by several values.</summary>
    public static Option<string[]> List(string name, string valueName, string description) => new(name)
    {
        Description = description,
        HelpName = valueName,
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    public static Option<int?> Number(string name, string valueName, string description) => NumberOf<int>(name, valueName, description);

    public static Option<long?> LongNumber(string name, string valueName, string description) => NumberOf<long>(name, valueName, description);

    public static Option<double?> RealNumber(string name, string valueName, string description) => NumberOf<double>(name, valueName, description);

    /// <summary>A word that needs no flag, such as a topic's name.</summary>
    public static Argument<string> Word(string name, string description) => WordOf<string>(name, description);

    /// <summary>Any number of such words.</summary>
    public static Argument<string[]> Words(string name, string description) => WordOf<string[]>(name, description);

    /// <summary>Gives the flag a second name.</summary>
    public static Option<T> Or<T>(this Option<T> flag, string alias)
    {
        flag.Aliases.Add(alias);
        return flag;
    }

    /// <summary>Whether the flag was given.</summary>
    public static bool Has(this ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    /// <summary>Those of the flags that were given, each after a space, for a command that a message recommends.</summary>
    public static string Repeat(this ParseResult parsed, IEnumerable<Option> options) => string.Concat(
        from option in options
        where parsed.Has(option)
        from word in parsed.GetResult(option)!.Tokens.Select(static token => Quoted(token.Value)).Prepend(option.Name)
        select $" {word}");

    /// <summary>Double quotes keep a path with blanks together in every shell. The values are the user's own.</summary>
    private static string Quoted(string value) =>
        value.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/' or ':') ? value : $"\"{value}\"";

    private static Option<T?> NumberOf<T>(string name, string valueName, string description)
        where T : struct, INumber<T> => new(name)
        {
            Description = description,
            HelpName = valueName,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result => Parse<T>(name, result),
        };

    private static T? Parse<T>(string name, ArgumentResult result)
        where T : struct, INumber<T>
    {
        string text = result.Tokens is [var token] ? token.Value : "";
        NumberStyles styles = typeof(T) == typeof(double) ? NumberStyles.Float : NumberStyles.AllowLeadingSign;
        if (T.TryParse(text, styles, CultureInfo.InvariantCulture, out T value))
        {
            return value;
        }

        result.AddError($"{name} is '{text}', which is not a {(typeof(T) == typeof(double) ? "number" : "whole number")} within range.");
        return null;
    }

    private static Argument<T> WordOf<T>(string name, string description)
    {
        var word = new Argument<T>(name) { Description = description };
        word.Validators.Add(static result =>
        {
            // The parser takes an unknown flag for the word.
            if (result.Tokens.Any(static token => token.Value is ['-', '-', ..]))
            {
                result.AddError("A name cannot begin with two dashes.");
            }
        });
        return word;
    }
}

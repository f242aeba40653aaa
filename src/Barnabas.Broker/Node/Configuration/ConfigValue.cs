using System.Globalization;
using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Converts strings to values and back. Depending on the type of its key, a value is a <see cref="bool"/>, <see cref="int"/>, <see cref="short"/>,
/// <see cref="long"/>, <see cref="double"/>, <see cref="string"/> (also for classes and passwords) or a list of strings.
/// </summary>
internal static class ConfigValue
{
    /// <summary>Parses and checks the text of a key. On failure, the error names the key, the value and what is allowed.</summary>
    public static bool TryParse(ConfigDefinition definition, string text, out object? value, out string? error)
    {
        // A no-break space at the end of a secret is a part of it, as in Java.
        string trimmed = definition.IsSensitive ? JavaText.Trim(text) : text.Trim();
        value = Parse(definition.Type, trimmed);
        if (value is null)
        {
            error = InvalidMessage(definition.Name, Shown(definition, text), definition.Type == ConfigType.Boolean
                ? "Expected value to be either true or false"
                : $"Not a number of type {definition.Type.ToString().ToUpperInvariant()}");
            return false;
        }

        if (definition.Constraint is ListConstraint && value is IReadOnlyList<string> list)
        {
            value = (IReadOnlyList<string>)[.. list.Distinct(StringComparer.Ordinal)];
        }

        error = definition.Constraint?.Violation(definition.Name, value);
        return error is null;
    }

    /// <summary>Returns the text of a value as Kafka prints it in DescribeConfigs responses.</summary>
    public static string Format(object value) => value switch
    {
        bool flag => flag ? "true" : "false",
        double number => FormatDouble(number),
        IReadOnlyList<string> list => string.Join(',', list),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Splits the text at commas and trims each element. An empty text is an empty list.</summary>
    public static IReadOnlyList<string> ParseList(string text)
    {
        string trimmed = text.Trim();
        return trimmed.Length == 0 ? [] : trimmed.Split(',', StringSplitOptions.TrimEntries);
    }

    internal static string InvalidMessage(string key, string value, string reason) =>
        $"Invalid value {SecretText.Redact(value)} for configuration {key}: {SecretText.Redact(reason)}";

    private static string Shown(ConfigDefinition definition, string text) => definition.IsSensitive ? SecretText.Hidden : text;

    private static object? Parse(ConfigType type, string text) => type switch
    {
        ConfigType.Boolean => text.Equals("true", StringComparison.OrdinalIgnoreCase) ? true
            : text.Equals("false", StringComparison.OrdinalIgnoreCase) ? false : null,
        ConfigType.Int => int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) ? number : null,
        ConfigType.Short => short.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out short number) ? number : null,
        ConfigType.Long => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null,
        ConfigType.Double => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) ? number : null,
        ConfigType.List => ParseList(text),
        _ => text,
    };

    /// <summary>Formats a number like Java: plain digits from 0.001 up to ten million, otherwise <c>1.5E10</c>.</summary>
    private static string FormatDouble(double number)
    {
        if (!double.IsFinite(number))
        {
            return double.IsNaN(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity";
        }

        double size = Math.Abs(number);
        if (size == 0 || size is >= 1e-3 and < 1e7)
        {
            return WithFraction(number.ToString("0.0###################", CultureInfo.InvariantCulture), number);
        }

        string[] parts = number.ToString("E16", CultureInfo.InvariantCulture).Split('E');
        int exponent = int.Parse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        string shortest = number.ToString("R", CultureInfo.InvariantCulture);
        string digits = new([.. shortest.Split('E')[0].Where(char.IsAsciiDigit)]);
        digits = digits.TrimStart('0').TrimEnd('0');
        string fraction = digits.Length > 1 ? digits[1..] : "0";
        return $"{(number < 0 ? "-" : "")}{digits[0]}.{fraction}E{exponent}";
    }

    private static string WithFraction(string fallback, double number)
    {
        string shortest = number.ToString("R", CultureInfo.InvariantCulture);
        if (shortest.Contains('E'))
        {
            return fallback;
        }

        return shortest.Contains('.') ? shortest : shortest + ".0";
    }
}

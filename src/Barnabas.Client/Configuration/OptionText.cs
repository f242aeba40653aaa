using System.Text;

namespace Barnabas.Client.Configuration;

/// <summary>Formats options for logs and debuggers: the keys that differ from their defaults, with secrets hidden. Stateless.</summary>
internal static class OptionText
{
    /// <summary>Implements a record's <c>PrintMembers</c>: returns true if anything was written.</summary>
    public static bool Print<TOptions>(StringBuilder text, OptionTable<TOptions> table, TOptions options)
        where TOptions : ClientOptions
    {
        string changed = Of(table, options);
        text.Append(changed);
        return changed.Length > 0;
    }

    public static string Of<TOptions>(OptionTable<TOptions> table, TOptions options)
        where TOptions : ClientOptions
    {
        var changed = table.ToProperties(options);
        return string.Join(", ", table.Resolved(options).Where(pair => changed.ContainsKey(pair.Key)).Select(static pair => $"{pair.Key} = {pair.Value}"));
    }
}

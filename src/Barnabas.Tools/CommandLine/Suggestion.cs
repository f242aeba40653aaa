using Barnabas.Network.Security;

namespace Barnabas.Tools.CommandLine;

/// <summary>Finds what a misspelt name may have meant. Stateless.</summary>
internal static class Suggestion
{
    private const int MaxNames = 3;

    /// <summary>The names that are similar, the closest first.</summary>
    public static IEnumerable<string> Nearest(string given, IEnumerable<string> known) =>
        from name in known
        let limit = Math.Max(2, name.Length / 4)
        where Typos.AreWithin(given, name, limit)
        orderby Typos.Count(given, name)
        select name;

    /// <summary>Ends a sentence with the nearest names, or else with the advice.</summary>
    public static string For(string given, IEnumerable<string> known, string advice)
    {
        string[] all = [.. known.Order(StringComparer.Ordinal)];
        var longer = all.Where(name => name.Contains(given, StringComparison.OrdinalIgnoreCase));
        string[] names = [.. Nearest(given, all).Union(longer).Take(MaxNames)];
        return names is [] ? $"{advice}." : $"did you mean {string.Join(" or ", names)}?";
    }
}

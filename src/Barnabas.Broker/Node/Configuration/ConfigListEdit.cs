namespace Barnabas.Broker.Configuration;

/// <summary>Implements APPEND and SUBTRACT of IncrementalAlterConfigs, for keys of type list.</summary>
internal static class ConfigListEdit
{
    /// <summary>Adds the elements that the list does not contain yet. If the key is not set, they are added to its default.</summary>
    public static string Append(ConfigDefinition definition, string? current, string elements)
    {
        List<string> list = ElementsOf(current ?? definition.DefaultText);
        foreach (string element in ElementsOf(elements))
        {
            if (!list.Contains(element))
            {
                list.Add(element);
            }
        }

        return string.Join(',', list);
    }

    /// <summary>Removes the elements from the list. If the key is not set, they are removed from its default.</summary>
    public static string Subtract(ConfigDefinition definition, string? current, string elements)
    {
        List<string> list = ElementsOf(current ?? definition.DefaultText);
        foreach (string element in ElementsOf(elements))
        {
            list.Remove(element);
        }

        return string.Join(',', list);
    }

    private static List<string> ElementsOf(string? text) => [.. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
}

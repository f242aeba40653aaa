using Barnabas.Network.Security;

namespace Barnabas.Broker.Configuration;

/// <summary>Applies the <see cref="ConfigProviders"/> of a broker's file to its values. Stateless.</summary>
internal static class ProvidedValues
{
    /// <exception cref="ConfigurationException">A reference leads nowhere.</exception>
    public static Dictionary<string, string> OfFile(IReadOnlyDictionary<string, string> file)
    {
        List<string> errors = [];
        Dictionary<string, string> resolved = Resolve(file, file, static key => !ConfigProviders.Owns(key), errors);
        return errors.Count == 0 ? resolved : throw new ConfigurationException(string.Join(Environment.NewLine, errors));
    }

    /// <summary>
    /// Resolves only secrets, which keeps them out of the metadata log. Other values are shown by DescribeConfigs, so a client that may alter them could read
    /// the broker's files that way. A value whose reference leads nowhere is left out.
    /// </summary>
    public static Dictionary<string, string> OfDynamic(IReadOnlyDictionary<string, string> values, IReadOnlyDictionary<string, string> file, List<string> errors) =>
        Resolve(values, file, static key => ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition) && definition.IsSensitive, errors);

    private static Dictionary<string, string> Resolve(IReadOnlyDictionary<string, string> values, IReadOnlyDictionary<string, string> file, Func<string, bool> isMeant, List<string> errors)
    {
        var providers = new ConfigProviders(file.GetValueOrDefault);
        Dictionary<string, string> resolved = new(StringComparer.Ordinal);
        foreach ((string key, string value) in values)
        {
            try
            {
                resolved[key] = isMeant(key) ? providers.Resolve(key, value) : value;
            }
            catch (SettingException e)
            {
                errors.Add(e.Message);
            }
        }

        return resolved;
    }
}

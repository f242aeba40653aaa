using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>Applies the <see cref="ConfigProviders"/> of a broker's file to its values. Stateless.</summary>
internal static class ProvidedValues
{
    /// <summary>Neither PEM nor JAAS text, so anything that needs the value fails, instead of falling back to an older one or to a default.</summary>
    private const string Unresolved = "[unresolved]";

    /// <summary>Returns the values, and the errors of unresolved references by key.</summary>
    public static Dictionary<string, string> OfFile(IReadOnlyDictionary<string, string> file, out Dictionary<string, string> reasons)
    {
        reasons = [];
        return Resolve(file, file, static key => !ConfigProviders.Owns(key), reasons, reasons);
    }

    /// <summary>Whether a broker needs the value of a key. Files are often shared with plug-ins and with other clusters, whose secrets are not here.</summary>
    public static bool IsNeeded(string key, BrokerConfiguration configuration) =>
        ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition) && definition.Name.Split('.')[0] switch
        {
            "ssl" or "sasl" => configuration.Listeners.Select(static listener => listener.Name).Concat(configuration.ControllerListenerNames)
                .Any(name => configuration.OfListener(name).Protocol != SecurityProtocol.Plaintext),
            _ => definition.Status == ConfigStatus.ActedOn,
        };

    /// <summary>
    /// Resolves only secrets, which keeps them out of the metadata log. Other values are shown by DescribeConfigs, so a client that may alter them could read
    /// the broker's files that way.
    /// </summary>
    /// <remarks>A reference without a provider keeps its text and is no error, because a stored value must not stop a node.</remarks>
    public static Dictionary<string, string> OfDynamic(
        IReadOnlyDictionary<string, string> values, IReadOnlyDictionary<string, string> file, List<string> errors, Dictionary<string, string> undeclared)
    {
        Dictionary<string, string> reasons = [];
        var resolved = Resolve(
            values, file, static key => ConfigTable.Broker.TryFindWithListenerPrefix(key, out var definition) && definition.IsSensitive, reasons, undeclared);
        errors.AddRange(reasons.Values);
        return resolved;
    }

    private static Dictionary<string, string> Resolve(
        IReadOnlyDictionary<string, string> values,
        IReadOnlyDictionary<string, string> file,
        Func<string, bool> isMeant,
        Dictionary<string, string> reasons,
        Dictionary<string, string> undeclared)
    {
        var providers = new ConfigProviders(file.GetValueOrDefault);
        Dictionary<string, string> resolved = new(StringComparer.Ordinal);
        foreach ((string key, string value) in values)
        {
            try
            {
                resolved[key] = isMeant(key) ? providers.ResolveDeclared(key, value) : value;
                if (isMeant(key) && providers.ErrorOfUndeclared(key, value) is { } error)
                {
                    undeclared[key] = error;
                }
            }
            catch (SettingException e)
            {
                (resolved[key], reasons[key]) = (Unresolved, e.Message);
            }
        }

        return resolved;
    }
}

using Barnabas.Network.Security;

namespace Barnabas.Broker.Configuration;

/// <summary>The keys of a broker's file that no table declares. Immutable.</summary>
internal readonly struct UndeclaredKeys(IReadOnlyDictionary<string, string> file)
{
    public IEnumerable<string> All => file.Keys.Where(IsUndeclared);

    public IEnumerable<string> PossibleSecrets =>
        file.Where(static pair => IsUndeclared(pair.Key) && !UnknownKeys.MayShow(pair.Key, pair.Value, Declared)).Select(static pair => pair.Key);

    private static IEnumerable<string> Declared => ConfigTable.Broker.Definitions.Select(static definition => definition.Name);

    public string ForLog() => UnknownKeys.List(file, All, Declared);

    private static bool IsUndeclared(string name) => !ConfigProviders.Owns(name) && !ConfigTable.Broker.TryFindWithListenerPrefix(name, out _);
}

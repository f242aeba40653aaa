using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.ZooKeeper.Configuration;

/// <summary>Reads a file in Java's properties format. Stateless.</summary>
internal static class SettingsFile
{
    /// <exception cref="SettingException">The file cannot be read.</exception>
    public static Dictionary<string, string> Read(string path)
    {
        try
        {
            return TypedSettings.Parse(
                File.ReadAllBytes(path), static key => PropertyLine.IsPath(key) || key.EndsWith(".password", StringComparison.Ordinal));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new SettingException($"Cannot read {path}: {e.Message}");
        }
    }
}

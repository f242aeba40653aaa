using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Reads the properties of a broker's configuration file and the overrides on the command line. <see cref="JavaProperties"/> implements the format.
/// </summary>
internal static class PropertiesReader
{
    /// <summary>In a value, stands for the directory of the file, so that a node's folder can move.</summary>
    internal const string OwnDirectory = "${barnabas.config.dir}";

    /// <exception cref="ConfigurationException">The file cannot be read, or a line would not mean what was typed.</exception>
    public static Dictionary<string, string> ReadFile(string path)
    {
        try
        {
            var properties = TypedSettings.Parse(File.ReadAllBytes(path), IsUsed);
            InsertDirectory(properties, Path.GetDirectoryName(Path.GetFullPath(path))!);
            return properties;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new ConfigurationException($"Cannot read the configuration file {path}: {failure.Message}");
        }
    }

    /// <exception cref="ConfigurationException">An escape is malformed.</exception>
    public static Dictionary<string, string> Parse(string text)
    {
        try
        {
            return JavaProperties.Parse(text);
        }
        catch (FormatException failure)
        {
            throw new ConfigurationException($"The configuration cannot be read: {failure.Message}");
        }
    }

    /// <summary>Applies <c>key=value</c> arguments, the form that <c>--override</c> takes, on top of the file's properties.</summary>
    /// <exception cref="ConfigurationException">An argument has no key or no equals sign.</exception>
    public static void Override(Dictionary<string, string> properties, IEnumerable<string> overrides)
    {
        foreach ((int index, string argument) in overrides.Index())
        {
            int equals = argument.IndexOf('=');
            if (equals <= 0)
            {
                bool isKey = UnknownKeys.MayShow(argument, "", ConfigTable.Broker.Definitions.Select(static definition => definition.Name));
                throw new ConfigurationException($"Invalid override {(isKey ? $"'{argument}'" : $"number {index + 1}")}: it must have the form key=value.");
            }

            properties[argument[..equals].Trim()] = JavaText.Trim(argument[(equals + 1)..]);
        }
    }

    private static bool IsUsed(string key) => ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition)
        ? definition.Status == ConfigStatus.ActedOn || definition.IsOfZooKeeperMode
        : ConfigProviders.Owns(key) || (key.StartsWith("rsm.config.", StringComparison.Ordinal) && PropertyLine.IsPath(key));

    private static void InsertDirectory(Dictionary<string, string> properties, string directory)
    {
        foreach (string key in properties.Keys.Where(key => properties[key].Contains(OwnDirectory, StringComparison.Ordinal)).ToArray())
        {
            properties[key] = directory.Contains(',')
                ? throw new FormatException($"the comma in its path would turn {OwnDirectory} into a list, so rename the directory.")
                : properties[key].Replace(OwnDirectory, directory, StringComparison.Ordinal);
        }
    }
}

using System.ComponentModel;
using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Reads the properties of a broker's configuration file and the overrides on the command line. <see cref="JavaProperties"/> implements the format.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public static class PropertiesReader
{
    /// <exception cref="ConfigurationException">The file cannot be read, or contains a malformed escape.</exception>
    public static Dictionary<string, string> ReadFile(string path)
    {
        try
        {
            return JavaProperties.Parse(File.ReadAllBytes(path));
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
}

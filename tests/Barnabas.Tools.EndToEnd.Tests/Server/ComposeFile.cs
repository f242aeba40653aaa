using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>
/// A file of <c>packaging/compose</c>, with its network moved to loopback: each port of each service gets a free port of 127.0.0.1. An address that names no
/// service, or a port of the host that is not published, throws.
/// </summary>
internal sealed partial class ComposeFile
{
    private static readonly IDeserializer Yaml = new DeserializerBuilder().WithNamingConvention(UnderscoredNamingConvention.Instance).IgnoreUnmatchedProperties().Build();

    private readonly Dictionary<string, Service> _services;
    private readonly Dictionary<(string Service, string Port), string> _addresses = [];
    private readonly Dictionary<string, string> _published = [];

    public ComposeFile(string name)
    {
        using var text = new StringReader(Repository.Read("packaging/compose/" + name));
        _services = Yaml.Deserialize<Document>(new MergingParser(new Parser(text))).Services;
        foreach (var (service, definition) in _services)
        {
            foreach (Match listener in Address().Matches(definition.Environment["KAFKA_LISTENERS"]))
            {
                _addresses.Add((service, listener.Groups["port"].Value), $"127.0.0.1:{Ports.Next()}");
            }

            foreach (string[] mapping in definition.Ports.Select(static mapping => mapping.Split(':')))
            {
                Assert.Equal("127.0.0.1", mapping[0]);
                _published.Add(mapping[1], _addresses[(service, mapping[2])]);
            }
        }
    }

    public IEnumerable<string> Services => _services.Keys;

    /// <summary>The published ports.</summary>
    public string BootstrapServers => string.Join(',', _published.Values);

    /// <summary>The service's variables, as <c>NAME=value</c>.</summary>
    public IEnumerable<string> EnvironmentOf(string service) => _services[service].Environment.Select(variable =>
        $"{variable.Key}={Address().Replace(variable.Value, address => OnLoopback(service, address.Groups["host"].Value, address.Groups["port"].Value))}");

    public (bool Init, string? Restart, string? StopGracePeriod) LifecycleOf(string service) =>
        (_services[service].Init, _services[service].Restart, _services[service].StopGracePeriod);

    private string OnLoopback(string service, string host, string port) => host == "localhost" ? _published[port] : _addresses[(host.Length == 0 ? service : host, port)];

    [GeneratedRegex(@"(?<=://|@)(?<host>[\w.-]*):(?<port>\d+)")]
    private static partial Regex Address();

    private sealed class Document
    {
        public Dictionary<string, Service> Services { get; set; } = [];
    }

    private sealed class Service
    {
        public bool Init { get; set; }

        public string? Restart { get; set; }

        public string? StopGracePeriod { get; set; }

        public List<string> Ports { get; set; } = [];

        public Dictionary<string, string> Environment { get; set; } = [];
    }
}

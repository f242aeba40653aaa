using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>
/// A file of <c>packaging/compose</c>, with its network moved to loopback: each port of each broker gets a free port, which is called at
/// 127.0.0.1. An address that names no broker, or a port of the host that is not published, throws.
/// </summary>
internal sealed partial class ComposeFile
{
    private const string Listeners = "KAFKA_LISTENERS";
    private const string HttpListener = "KAFKA_BARNABAS_HTTP_LISTENER";

    private static readonly IDeserializer Yaml = new DeserializerBuilder().WithNamingConvention(UnderscoredNamingConvention.Instance).IgnoreUnmatchedProperties().Build();

    private readonly Dictionary<string, Service> _services;
    private readonly Dictionary<(string Service, string Port), int> _ports = [];
    private readonly Dictionary<string, int> _published = [];

    public ComposeFile(string name)
    {
        using var text = new StringReader(Repository.Read("packaging/compose/" + name));
        _services = Yaml.Deserialize<Document>(new MergingParser(new Parser(text))).Services;
        foreach (string broker in Brokers)
        {
            Service definition = _services[broker];
            foreach (Match listener in Address().Matches($"{definition.Environment[Listeners]},{definition.Environment[HttpListener]}"))
            {
                _ports.Add((broker, listener.Groups["port"].Value), Ports.Next());
            }

            foreach (string[] mapping in definition.Ports.Select(static mapping => mapping.Split(':')))
            {
                Assert.Equal("127.0.0.1", mapping[0]);
                _published.Add(mapping[1], _ports[(broker, mapping[2])]);
            }
        }
    }

    public IEnumerable<string> Brokers => _services.Keys.Where(service => _services[service].Environment.ContainsKey(Listeners));

    /// <summary>Where a program on the host reaches a published port.</summary>
    public string Published(int port) => $"127.0.0.1:{_published[$"{port}"]}";

    /// <summary>The service's variables, as <c>NAME=value</c>.</summary>
    public IEnumerable<string> EnvironmentOf(string service) =>
        _services[service].Environment.Select(variable => $"{variable.Key}={Moved(service, variable.Value)}");

    public IEnumerable<string> CommandOf(string service) => _services[service].Command.Select(word => Moved(service, word));

    public (bool Init, string? Restart, string? StopGracePeriod) LifecycleOf(string service) =>
        (_services[service].Init, _services[service].Restart, _services[service].StopGracePeriod);

    /// <summary>A listener stays on all interfaces, because the console and the registry treat one on loopback as private.</summary>
    private string Moved(string service, string text) => Address().Replace(text, address =>
    {
        string port = address.Groups["port"].Value;
        return address.Groups["host"].Value switch
        {
            "" => $":{_ports[(service, port)]}",
            "localhost" => $"127.0.0.1:{_published[port]}",
            var host => $"127.0.0.1:{_ports[(host, port)]}",
        };
    });

    [GeneratedRegex(@"(?<=^|://|@)(?<host>[\w.-]*):(?<port>\d+)")]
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

        public List<string> Command { get; set; } = [];

        public List<string> Ports { get; set; } = [];

        public Dictionary<string, string> Environment { get; set; } = [];
    }
}

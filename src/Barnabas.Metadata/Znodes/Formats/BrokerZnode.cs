using System.Globalization;
using System.Text.Json.Nodes;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary><c>/brokers/ids/N</c>: the endpoints of a live broker. The zxid of its creation is the broker's epoch. Stateless.</summary>
internal static class BrokerZnode
{
    /// <summary>The replicas that have lost records. Apache Kafka ignores the field.</summary>
    private const string LossField = "barnabas_short_logs";

    /// <summary>Set if the broker may have lost records that it had not flushed. Apache Kafka ignores the field.</summary>
    private const string CrashField = "barnabas_unclean_start";

    /// <summary>Keeps the znode far below ZooKeeper's limit of a megabyte.</summary>
    private const int MaxNamedLosses = 1000;

    /// <summary>Indexed by protocol number.</summary>
    private static readonly string[] Protocols = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

    public static byte[] Write(IReadOnlyList<Endpoint> endpoints, string? rack, long nowMs, string[]? shortLogs = null, bool isUncleanStart = false)
    {
        Endpoint? plain = endpoints.FirstOrDefault(static endpoint => endpoint.SecurityProtocol == 0);
        var json = new JsonObject
        {
            ["features"] = new JsonObject(),
            ["listener_security_protocol_map"] = ZnodeJson.MapOf(endpoints, static endpoint => endpoint.Name, static endpoint => Protocols[endpoint.SecurityProtocol]),
            ["endpoints"] = ZnodeJson.ListOf(endpoints, static endpoint => $"{endpoint.Name}://{(endpoint.Host.Contains(':') ? $"[{endpoint.Host}]" : endpoint.Host)}:{endpoint.Port}"),
            ["jmx_port"] = -1,
            ["port"] = plain?.Port ?? -1,
            ["host"] = plain?.Host,
            ["version"] = 5,
            ["timestamp"] = $"{nowMs}",
        };
        if (rack is not null)
        {
            json["rack"] = rack;
        }

        if (shortLogs is [_, ..])
        {
            string[] names = shortLogs.Length > MaxNamedLosses ? [BrokerRegistration.AllPartitions] : shortLogs;
            json[LossField] = ZnodeJson.ListOf(names, static name => name);
        }

        if (isUncleanStart)
        {
            json[CrashField] = true;
        }

        return ZnodeJson.ToBytes(json);
    }

    public static RegisterBrokerRecord Read(int id, KnownZnode node)
    {
        JsonObject json = ZnodeJson.Parse(node.Data);
        return new()
        {
            BrokerId = id,
            BrokerEpoch = node.Created,
            Fenced = false,
            Rack = json["rack"]?.ToString(),
            Features =
            [
                .. (json[LossField] as JsonArray ?? [])
                    .Select(static name => new RegisterBrokerRecord.BrokerFeature { Name = $"{BrokerRegistration.LossPrefix}{name}" }),
                .. json.ContainsKey(CrashField) ? [new() { Name = BrokerRegistration.UncleanStart }] : (RegisterBrokerRecord.BrokerFeature[])[],
            ],
            EndPoints = [.. json.Need("endpoints").AsArray().Select(text => ReadEndpoint($"{text}", json["listener_security_protocol_map"]))],
        };
    }

    private static RegisterBrokerRecord.BrokerEndpoint ReadEndpoint(string text, JsonNode? protocols) =>
        text.Split("://") is [var name, var address] && address.LastIndexOf(':') is >= 0 and var colon
        && Array.IndexOf(Protocols, protocols?[name]?.ToString() ?? name) is >= 0 and var protocol
            ? new() { Name = name, Host = address[..colon].Trim('[', ']'), Port = ushort.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture), SecurityProtocol = (short)protocol }
            : throw new FormatException($"{text} is not a listener with a known security protocol.");
}

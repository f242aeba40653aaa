using System.Text.Json;
using Barnabas.Client.Configuration;
using Barnabas.Client.Configuration.Definitions;

namespace Barnabas.Client.Tests.Configuration;

/// <summary>Our table of keys against Apache Kafka 4.4's.</summary>
public sealed class ReferenceKeyTests
{
    /// <summary>Where ours is another on purpose.</summary>
    private static readonly HashSet<string> OtherDefault =
        ["allow.auto.create.topics", "isolation.level", "send.buffer.bytes", "receive.buffer.bytes"];

    [Theory]
    [InlineData(ClientKind.Producer)]
    [InlineData(ClientKind.Consumer)]
    [InlineData(ClientKind.Admin)]
    public void Table_has_the_keys_types_and_defaults_of_Kafka(ClientKind client)
    {
        string path = Repository.Data("protocol", "4.4.0", "tables", $"config-{client.ToString().ToLowerInvariant()}.json");
        using var reference = JsonDocument.Parse(File.ReadAllText(path));
        string[] expected = [.. reference.RootElement.EnumerateArray().Select(Describe).Order(StringComparer.Ordinal)];
        string[] ours = [.. ClientKeys.Of(client).Except([.. TlsKeys.OfLibrdkafka, .. SchemaRegistryKeys.All, ClientKeys.Find(ClientKind.Consumer, "enable.auto.offset.store")!]).Select(key => Line(key.Name, key.Type.ToString().ToLowerInvariant(), key.DefaultOf(client))).Order(StringComparer.Ordinal)];
        Assert.Equal(expected, ours);
    }

    private static string Describe(JsonElement key) =>
        Line(key.GetProperty("name").GetString()!, key.GetProperty("type").GetString()!, key.TryGetProperty("default", out var value) ? value.GetString()?.Replace("class org.", "org.", StringComparison.Ordinal) : null);

    private static string Line(string name, string type, string? standard) => $"{name} {type} {(OtherDefault.Contains(name) ? "ours" : standard ?? "null")}";
}

using System.Globalization;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>The settings of users, clients and addresses: their quotas and, for a user, the SCRAM credentials. Stateless.</summary>
internal static class ClientZnodes
{
    private static readonly (sbyte Number, string Name)[] Mechanisms = [(1, "SCRAM-SHA-256"), (2, "SCRAM-SHA-512")];
    private static readonly string[] QuotaKeys = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"];

    /// <summary>In the order in which they nest.</summary>
    private static readonly (string Type, string Folder)[] Kinds = [(ClientQuotaControl.User, "users"), (ClientQuotaControl.ClientId, "clients"), (ClientQuotaControl.Ip, "ips")];

    public static ClientQuotaEntity OfUser(string name) => new([new(ClientQuotaControl.User, name)]);

    public static ZnodeChange Write(MetadataImage image, ClientQuotaEntity entity)
    {
        var values = image.ClientQuotas.Entities.GetValueOrDefault(entity)?.ToDictionary(
            static quota => quota.Key, static quota => Format(quota.Key, quota.Value)) ?? [];
        foreach (var (number, name) in Mechanisms)
        {
            if (UserOf(entity) is { } user && image.Scram.Credentials.GetValueOrDefault((user, number)) is { } credential)
            {
                values[name] = $"salt={Base64(credential.Salt)},stored_key={Base64(credential.StoredKey)},server_key={Base64(credential.ServerKey)},iterations={credential.Iterations}";
            }
        }

        var steps = from kind in Kinds
                    from part in entity.Parts
                    where part.Key == kind.Type
                    select $"/{kind.Folder}/{(part.Value is null ? KafkaPaths.Default : ZnodeJson.Escape(part.Value))}";
        return ConfigZnode.Write("/config" + string.Concat(steps), values);
    }

    /// <summary>Returns the records that bring an image up to date with a znode, or with its absence.</summary>
    public static List<IMetadataRecord> Read(MetadataImage image, string path, KnownZnode? node)
    {
        var entity = new ClientQuotaEntity(KafkaPaths.Split(path).Skip(1).Chunk(2).Select(static step =>
            KeyValuePair.Create(Kinds.First(kind => kind.Folder == step[0]).Type, step[1] == KafkaPaths.Default ? null : ZnodeJson.Unescape(step[1]))));
        var values = ConfigZnode.Read(node);
        var quotas = QuotaKeys.Where(values.ContainsKey).ToDictionary(static key => key, key => double.Parse(values[key], CultureInfo.InvariantCulture));
        List<IMetadataRecord> records = [.. ImageDifference.Replace(image, entity, quotas)];
        if (UserOf(entity) is not { } user)
        {
            return records;
        }

        foreach (var (number, name) in Mechanisms)
        {
            if (values.TryGetValue(name, out string? text))
            {
                records.Add(ReadCredential(user, number, text));
            }
            else if (image.Scram.Credentials.ContainsKey((user, number)))
            {
                records.Add(new RemoveUserScramCredentialRecord { Name = user, Mechanism = number });
            }
        }

        return records;
    }

    private static string? UserOf(ClientQuotaEntity entity) => entity.Parts is [{ Key: ClientQuotaControl.User } user] ? user.Value : null;

    /// <summary>Apache Kafka parses byte and connection rates as whole numbers.</summary>
    private static string Format(string key, double value) => key is "request_percentage" or "controller_mutation_rate"
        ? value.ToString(CultureInfo.InvariantCulture)
        : long.CreateSaturating(Math.Round(value)).ToString(CultureInfo.InvariantCulture);

    private static string Base64(ReadOnlyMemory<byte> bytes) => Convert.ToBase64String(bytes.Span);

    private static UserScramCredentialRecord ReadCredential(string user, sbyte mechanism, string text)
    {
        return new()
        {
            Name = user,
            Mechanism = mechanism,
            Salt = Convert.FromBase64String(Field("salt=")),
            StoredKey = Convert.FromBase64String(Field("stored_key=")),
            ServerKey = Convert.FromBase64String(Field("server_key=")),
            Iterations = int.Parse(Field("iterations="), CultureInfo.InvariantCulture),
        };

        string Field(string start) => Array.Find(text.Split(','), field => field.StartsWith(start, StringComparison.Ordinal))?[start.Length..]
            ?? throw new FormatException($"A SCRAM credential lacks \"{start}\".");
    }
}

using System.Net;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>Decides on client quotas (KIP-546). An entity gets all of its changes or none. Stateless: the image is the state.</summary>
internal static class ClientQuotaControl
{
    public const string User = "user";
    public const string ClientId = "client-id";
    public const string Ip = "ip";

    public static ControllerResult<AlterClientQuotasResponse> Alter(MetadataImage image, AlterClientQuotasRequest request)
    {
        var response = new AlterClientQuotasResponse();
        List<VersionedRecord> records = [];
        foreach (var entries in request.Entries.GroupBy(EntityOf))
        {
            var (entity, changes) = (entries.Key, entries.First().Ops);
            var before = image.ClientQuotas.Entities.GetValueOrDefault(entity);
            string? reason = entries.Count() > 1 ? "The request names the entity more than once." : (before is null ? ErrorOf(entity) : null) ?? ErrorOf(entity, changes);
            if (reason is null)
            {
                records.AddRange(changes.Where(change => !IsApplied(before, change)).Select(change => ToRecord(entity, change)));
            }

            response.Entries.Add(ResultOf(entity, reason is null ? ApiError.None : new(ErrorCode.InvalidRequest, reason)));
        }

        return ControllerResults.InBatches(request.ValidateOnly ? [] : records, response);
    }

    /// <summary>If a type is given more than once, the last name wins.</summary>
    public static ClientQuotaEntity EntityOf(AlterClientQuotasRequest.EntryData entry) =>
        new(entry.Entity.GroupBy(static part => part.EntityType).Select(static type => KeyValuePair.Create(type.Key, type.Last().EntityName)));

    public static AlterClientQuotasResponse.EntryData ResultOf(ClientQuotaEntity entity, ApiError error) => new()
    {
        ErrorCode = error.Code,
        ErrorMessage = error.Message,
        Entity = [.. entity.Parts.Select(static part => new AlterClientQuotasResponse.EntityData { EntityType = part.Key, EntityName = part.Value })],
    };

    /// <summary>Whether the quotas of an entity, which may have none, already match a change.</summary>
    public static bool IsApplied(IReadOnlyDictionary<string, double>? quotas, AlterClientQuotasRequest.OpData change) =>
        quotas is not null && quotas.TryGetValue(change.Key, out double value) ? !change.Remove && value == change.Value : change.Remove;

    private static string? ErrorOf(ClientQuotaEntity entity) => entity.Parts switch
    {
        _ when entity.Parts.Any(static part => part.Value == "") => "The name of a quota entity must not be empty.",
        _ when entity.Parts.Any(static part => RecordText.IsTooLong(part.Value)) => RecordText.TooLong,
        [(Ip, { } name)] when !IPAddress.TryParse(name, out _) => $"{name} is not an IP address.",
        [(User or ClientId or Ip, _)] or [(ClientId, _), (User, _)] => null,
        _ => $"A quota entity must be a {User}, a {ClientId}, both of them, or an {Ip}.",
    };

    private static string? ErrorOf(ClientQuotaEntity entity, List<AlterClientQuotasRequest.OpData> changes) =>
        changes.DistinctBy(static change => change.Key).Count() < changes.Count
            ? "The request names a quota of the entity more than once."
            : changes.Where(static change => !change.Remove).Select(change => ErrorOf(entity.Parts is [(Ip, _)], change.Key, change.Value)).OfType<string>().FirstOrDefault();

    private static string? ErrorOf(bool isIp, string key, double value) => (isIp, key) switch
    {
        (true, "connection_creation_rate") => ErrorOfWhole(key, value, int.MaxValue),
        (true, _) => $"{key} is not a quota for addresses, which have only connection_creation_rate.",
        (_, "producer_byte_rate" or "consumer_byte_rate") => ErrorOfWhole(key, value, long.MaxValue),
        (_, "request_percentage" or "controller_mutation_rate") => value > 0 ? null : $"{key} must be greater than 0.",
        _ => $"{key} is not a quota for users and clients, which have producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate.",
    };

    private static string? ErrorOfWhole(string key, double value, long highest) =>
        value >= 1 && value <= highest && double.IsInteger(value) ? null : $"{key} must be a whole number from 1 to {highest}.";

    private static VersionedRecord ToRecord(ClientQuotaEntity entity, AlterClientQuotasRequest.OpData change) => new(
        new ClientQuotaRecord
        {
            Entity = [.. entity.Parts.Select(static part => new ClientQuotaRecord.EntityData { EntityType = part.Key, EntityName = part.Value })],
            Key = change.Key,
            Value = change.Remove ? 0 : change.Value,
            Remove = change.Remove,
        },
        0);
}

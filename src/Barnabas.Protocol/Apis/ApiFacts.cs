namespace Barnabas.Protocol.Apis;

/// <summary>The properties of one API, taken from its schema. Immutable.</summary>
/// <param name="Key">The API's key, with Kafka's name.</param>
/// <param name="LowestVersion">The oldest version that a client since Kafka 0.10 may use.</param>
/// <param name="HighestVersion">The newest version, including one that Kafka serves only with <c>unstable.api.versions.enable</c>.</param>
/// <param name="HighestStableVersion">The newest version that a broker offers by default.</param>
/// <param name="FirstFlexibleVersion">The first version with tagged fields, or <see cref="short.MaxValue"/> if there is none.</param>
/// <param name="Listeners">The roles that serve the API.</param>
/// <param name="IsClusterAction">Whether brokers use the API among themselves, which needs the ClusterAction permission.</param>
/// <param name="IsForwardable">Whether a broker forwards the request to the controller in an Envelope.</param>
internal sealed record ApiFacts(
    ApiKey Key,
    short LowestVersion,
    short HighestVersion,
    short HighestStableVersion,
    short FirstFlexibleVersion,
    ApiListeners Listeners,
    bool IsClusterAction,
    bool IsForwardable);

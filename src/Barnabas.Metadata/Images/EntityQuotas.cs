using System.Collections.Immutable;

namespace Barnabas.Metadata.Images;

/// <summary>An entity and its quotas by key, such as <c>producer_byte_rate</c>.</summary>
internal readonly record struct EntityQuotas(ClientQuotaEntity Entity, ImmutableSortedDictionary<string, double> Values);

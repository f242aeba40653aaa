using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// The changes to one resource, from AlterConfigs or IncrementalAlterConfigs. AlterConfigs replaces the whole configuration, so keys that it leaves out lose
/// their values. Immutable.
/// </summary>
internal sealed record ConfigAlteration(ConfigResource Resource, IReadOnlyList<ConfigChange> Changes, bool Replaces);

using System.ComponentModel;
using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Coordination.Groups;

/// <summary>The current configuration. Thread-safe.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroupConfiguration
{
    GroupSettings Broker { get; }

    ConsumerGroupSettings Consumer(string groupId);

    internal StreamsGroupSettings Streams(string groupId) => StreamsGroupSettings.Default;
}

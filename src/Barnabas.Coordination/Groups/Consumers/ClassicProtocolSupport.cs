using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Classic;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>What a member that speaks the classic protocol within a consumer group sent when it joined. Immutable; equal by value.</summary>
/// <param name="SessionTimeoutMs">The member's own <c>session.timeout.ms</c>.</param>
/// <param name="Protocols">Its assignors in order of preference, each with its subscription (<c>ConsumerProtocolSubscription</c>).</param>
internal sealed record ClassicProtocolSupport(int SessionTimeoutMs, ImmutableArray<ClassicProtocol> Protocols)
{
    public bool Equals(ClassicProtocolSupport? other) =>
        other is not null && other.SessionTimeoutMs == SessionTimeoutMs && other.Protocols.AsSpan().SequenceEqual(Protocols.AsSpan());

    public override int GetHashCode() => HashCode.Combine(SessionTimeoutMs, Protocols.Length);
}

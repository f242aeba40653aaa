using System.Reflection;
using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Finds services of one host that split a topic's records although they do different things. Thread-safe.</summary>
internal sealed class HostedGroups
{
    private readonly Lock _gate = new();
    private readonly List<(HandlingContext Context, IReadOnlyList<MethodInfo> Handlers)> _members = [];

    public void Add(HandlingContext context, IReadOnlyList<MethodInfo> handlers)
    {
        lock (_gate)
        {
            if (_members.Exists(other => Compete(context, other.Context) && !handlers.SequenceEqual(other.Handlers)))
            {
                ConsumerServiceLog.GroupIsShared(context.Logger, context.Group, context.Service.Subscription);
            }

            _members.Add((context, handlers));
        }
    }

    private static bool Compete(HandlingContext one, HandlingContext other) =>
        one.Group == other.Group && one.Client.BootstrapServers == other.Client.BootstrapServers && Overlap(one.Service, other.Service);

    private static bool Overlap(ConsumerServiceOptions one, ConsumerServiceOptions other) =>
        one.Subscription == other.Subscription || one.Topics.Any(other.Reads) || other.Topics.Any(one.Reads);
}

using Barnabas.Coordination.Groups.Classic;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumers;

public sealed partial class ConsumerMembership
{
    public ConsumerMembership(GroupTable groups, IGroupConfiguration configuration, Random random, ILogger logger, ClassicMembership classic)
        : this(groups, configuration, random, new GroupEvents(logger, observer: null), classic)
    {
    }
}

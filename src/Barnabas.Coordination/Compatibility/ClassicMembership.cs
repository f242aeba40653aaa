using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Classic;

public sealed partial class ClassicMembership
{
    public ClassicMembership(GroupTable groups, IGroupConfiguration configuration, Random random, ILogger logger)
        : this(groups, configuration, random, new GroupEvents(logger, observer: null))
    {
    }
}

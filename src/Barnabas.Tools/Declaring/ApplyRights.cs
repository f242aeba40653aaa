using Barnabas.Client.Administration;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>The rights on the cluster that <c>barnabas apply</c> needs. Stateless.</summary>
internal static class ApplyRights
{
    public const string ToPlan = "Describe and DescribeConfigs on the cluster and on the files' topics";

    public const string ToApply =
        "All on the files' topics. Files with more than topics also need Alter and AlterConfigs on the cluster";

    /// <summary>Whether the caller may read ACLs, users, quotas, rules and the record.</summary>
    public static bool MayRead(Caller caller) => caller.May(AclOperation.Describe) && caller.May(AclOperation.DescribeConfigs);

    /// <summary>Whether the caller may change the record, quotas and rules.</summary>
    public static bool MayRecord(Caller caller) => MayRead(caller) && caller.May(AclOperation.AlterConfigs);

    /// <summary>The rights that a caller who may read the cluster lacks for a plan.</summary>
    public static IEnumerable<AclOperation> MissingFor(FilePlan planned)
    {
        ClusterPlan plan = planned.Plan;
        if (plan.ChangesAccess && !planned.Caller.May(AclOperation.Alter))
        {
            yield return AclOperation.Alter;
        }

        if (!MayRecord(planned.Caller) && (plan.ChangesClusterSettings || planned.ClaimsAfter().Count > 0))
        {
            yield return AclOperation.AlterConfigs;
        }
    }
}

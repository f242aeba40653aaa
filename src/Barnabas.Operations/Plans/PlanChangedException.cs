namespace Barnabas.Operations.Plans;

/// <summary>An action has stopped before any change, because the user has not confirmed its present plan.</summary>
internal sealed class PlanChangedException : OperationException
{
    public PlanChangedException(Plan plan)
        : base(plan.Refusal ?? "Nothing was changed, because more is at stake than was shown.") => (Plan, IsConflict) = (plan, true);

    public Plan Plan { get; }
}

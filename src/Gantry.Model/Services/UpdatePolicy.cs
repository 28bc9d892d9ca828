namespace Gantry.Model.Services;

/// <summary>
/// How tasks of a new revision replace the old ones (compose: <c>update_config</c>), or how a rollback restores the old
/// ones (<c>rollback_config</c>).
/// </summary>
/// <param name="Parallelism">How many are replaced at a time; 0 means all at once.</param>
/// <param name="Delay">Wait between one group and the next.</param>
/// <param name="FailureAction">Null: see <see cref="Service.FailureAction"/>.</param>
/// <param name="Monitor">
/// How long a task is monitored after it went into service; a failure in that time counts. Null uses the cluster's
/// value.
/// </param>
/// <param name="MaxFailureRatio">0 to 1: the share of replaced tasks that may fail.</param>
/// <param name="Order">Null: the new task starts first where that is safe.</param>
public sealed record UpdatePolicy(
    int Parallelism = 1,
    TimeSpan Delay = default,
    UpdateFailureAction? FailureAction = null,
    TimeSpan? Monitor = null,
    double MaxFailureRatio = 0,
    UpdateOrder? Order = null
)
{
    /// <summary>The policy for a service whose file specifies none.</summary>
    public static readonly UpdatePolicy Default = new();
}

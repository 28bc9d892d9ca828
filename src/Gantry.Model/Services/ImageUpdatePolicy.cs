namespace Gantry.Model.Services;

/// <summary>When Gantry asks the registry whether the tag of a service's image has moved.</summary>
/// <param name="Schedule">A cron expression, in UTC.</param>
/// <param name="Deploys">Whether a new image is deployed. Otherwise it is only a condition.</param>
public sealed record ImageUpdatePolicy(string Schedule, bool Deploys = false);

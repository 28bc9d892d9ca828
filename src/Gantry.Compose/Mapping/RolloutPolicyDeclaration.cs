using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The release section of a service while its keys are being read.</summary>
internal sealed class RolloutPolicyDeclaration
{
    public RolloutPolicy Value { get; set; } = RolloutPolicy.Default;

    public IReadOnlyList<string>? PreDeploy { get; set; }
}

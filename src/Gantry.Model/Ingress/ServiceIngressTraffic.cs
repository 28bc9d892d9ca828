namespace Gantry.Model.Ingress;

/// <summary>The traffic of one service through one ingress since the ingress process started.</summary>
/// <param name="Service">Full name.</param>
/// <param name="Failures">
/// The number of responses with status 500 or above, from tasks or from the ingress itself.
/// </param>
public sealed record ServiceIngressTraffic(string Service, long Requests, long Failures, double Seconds);

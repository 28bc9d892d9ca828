namespace Gantry.Model.Ingress;

/// <summary>What one service has answered through one ingress since its process started.</summary>
/// <param name="Service">Full name.</param>
/// <param name="Failures">Answers with a status of 500 or more, of the tasks or of the ingress itself.</param>
public sealed record ServiceIngressTraffic(string Service, long Requests, long Failures, double Seconds);

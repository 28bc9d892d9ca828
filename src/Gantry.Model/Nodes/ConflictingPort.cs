namespace Gantry.Model.Nodes;

/// <summary>
/// A published port that a node does not route because a local process already listens on it: a route would take over
/// that process's traffic.
/// </summary>
/// <param name="Port">The port as it would be published.</param>
/// <param name="Holder">Part of a sentence, for example <c>process nginx (pid 812) on 0.0.0.0:80</c>.</param>
public sealed record ConflictingPort(string Stack, string Service, int Port, string Protocol, string Holder);

using Gantry.Model.Services;

namespace Gantry.Wire;

/// <summary>A port on which a program of a node listens.</summary>
/// <param name="Holder">Part of a sentence: <c>process sshd (pid 812) on 0.0.0.0:22</c>.</param>
public sealed record HeldPort(PublishedPort Port, string Holder);

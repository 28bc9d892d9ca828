namespace Gantry.Manager.State.Tables;

/// <summary>
/// Permits changing parts of a persistent structure in place: those created under the same edit, which nobody else has
/// seen. Everything else is copied first. Before a structure is shared, its owner must start a new edit.
/// </summary>
internal sealed class InPlaceEditToken;

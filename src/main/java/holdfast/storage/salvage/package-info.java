/// Reads what is left of a corrupt database. Start with [Salvage].
package holdfast.storage.salvage;
